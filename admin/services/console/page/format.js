// Numbers and times as people read them. An unknown value is a dash.

export const UNKNOWN = "–";

/** @param {number | null} number */
export function count(number) {
  return number === null ? UNKNOWN : Math.round(number).toLocaleString("en-US");
}

const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });

/** @param {number | null} number */
export function short(number) {
  return number === null ? UNKNOWN : compact.format(number);
}

/**
 * @param {number} number
 * @param {string} noun
 */
export function plural(number, noun) {
  return `${count(number)} ${noun}${number === 1 ? "" : "s"}`;
}

/** @param {number | null} size */
export function bytes(size) {
  if (size === null) return UNKNOWN;
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(size, 1)) / 10), units.length - 1);
  return `${(size / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${units[power]}`;
}

/** @param {number | null} perMinute A rate, which is shown per second. */
export function rate(perMinute) {
  if (perMinute === null) return UNKNOWN;
  return perMinute === 0 || perMinute >= 600 ? count(perMinute / 60) : (perMinute / 60).toFixed(perMinute < 6 ? 2 : 1);
}

/** @param {number | null} us */
export function latency(us) {
  if (us === null) return UNKNOWN;
  return us < 1e6 ? `${Number((us / 1e3).toFixed(us < 1e4 ? 1 : 0))} ms` : `${Number((us / 1e6).toFixed(1))} s`;
}

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.floor(Math.max(ms, 0) / 1000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (minutes === 0) return `${seconds} s`;
  if (hours === 0) return `${minutes} min ${seconds % 60} s`;
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} days`;
}

/** @param {number} ms A Unix time, which is shown in the browser's time zone. */
export function clock(ms) {
  return new Date(ms).toTimeString().slice(0, 8);
}

/** @param {number} ms */
export function dayAndZone(ms) {
  const day = new Date(ms).toLocaleDateString("en-GB", { day: "numeric", month: "long", year: "numeric" });
  return `${day}, time zone ${Intl.DateTimeFormat().resolvedOptions().timeZone}`;
}

/** @param {number} ms */
export function dayAndClock(ms) {
  return `${new Date(ms).toLocaleDateString("en-GB", { day: "numeric", month: "short" })}, ${clock(ms)}`;
}
