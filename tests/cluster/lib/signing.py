"""Signature Version 4 without libcurl, and the made-up credentials of the tests."""

import hashlib
import hmac
import time
from collections.abc import Mapping
from urllib.parse import quote, unquote

KEY_ID, SECRET = "KEYIDOFTHETESTS12345", "wq3/Zr8+nV1:xK5pLm7bT9cY2dF4gH6jA0sE"


def environment(others: Mapping[str, str], endpoint: str) -> dict[str, str]:
    """Leaves out the machine's own settings for S3 and its proxies, so that requests go only to the endpoint."""
    kept = {name: value for name, value in others.items()
            if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
    return {**kept, "AWS_ENDPOINT_URL": endpoint, "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET,
            "AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null"}


def signature(secret: str, region: str, method: str, target: str, headers: Mapping[str, str]) -> str:
    """`headers` are the signed ones. Like a server, this decodes the target and encodes it again."""
    path, _, query = target.partition("?")
    pairs = sorted([quote(unquote(part), safe="") for part in pair.partition("=")[::2]] for pair in query.split("&")
                   if pair)
    names, now = sorted(headers), headers["x-amz-date"]
    request = [method, quote(unquote(path)), "&".join(map("=".join, pairs)),
               *(f"{name}:{headers[name]}" for name in names),
               "", ";".join(names), headers["x-amz-content-sha256"]]
    scope = [now[:8], region, "s3", "aws4_request"]
    text = ["AWS4-HMAC-SHA256", now, "/".join(scope), hashlib.sha256("\n".join(request).encode()).hexdigest()]
    key = ("AWS4" + secret).encode()
    for part in [*scope, "\n".join(text)]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


def headers_of(method: str, host: str, target: str, body: bytes) -> dict[str, str]:
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    headers = {"host": host, "x-amz-content-sha256": hashlib.sha256(body).hexdigest(), "x-amz-date": now}
    return {**headers, "authorization": f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{now[:8]}/us-east-1/s3/aws4_request, "
            f"SignedHeaders={';'.join(headers)}, Signature={signature(SECRET, 'us-east-1', method, target, headers)}"}
