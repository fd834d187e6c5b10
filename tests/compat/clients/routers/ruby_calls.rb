# The calls of restarts.py with redis-rb 4, which cannot scan a single master.
begin
  gem "redis", "~> 4.1"
  require "redis"
rescue LoadError
  puts "SKIPPED: it needs version 4 of the Debian package ruby-redis"
  exit
end
exit if ARGV.empty?

$stdout.sync = true
client = Redis.new(cluster: ARGV.map { |address| "redis://#{address}" })
$stdin.each_line do |line|
  verb, word = line.split
  keys = verb == "set" ? client.set(word, 1) && [] : client.scan_each(match: word, count: 1000).to_a
  puts "ok #{keys.join(' ')}"
rescue StandardError => e
  puts "error #{e.message.inspect}"
end
