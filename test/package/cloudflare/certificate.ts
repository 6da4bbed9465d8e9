// The stand-in's certificate: self-signed for this test, valid for a century, and trusted by nobody else.

/** For `example.com`, `*.example.com`, `*.example.net`, `*.team.workers.dev` and `api.cloudflare.test`. */
export const ZONE_CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIBvjCCAWSgAwIBAgIBATAKBggqhkjOPQQDAjAdMRswGQYDVQQDDBJNZXJpZGlh
biB0ZXN0IHpvbmUwIBcNMjUwMTAxMDAwMDAwWhgPMjEyNTAxMDEwMDAwMDBaMB0x
GzAZBgNVBAMMEk1lcmlkaWFuIHRlc3Qgem9uZTBZMBMGByqGSM49AgEGCCqGSM49
AwEHA0IABDMOzGrAzIrLGu7tiUBwVnL0yzDaAe2RmzRvP97uDSfIKCIsiPti4gPl
TsKrD9wTgL/5omZmE5JK+UWQ6zzx/WajgZIwgY8wDwYDVR0TAQH/BAUwAwEB/zBd
BgNVHREEVjBUggtleGFtcGxlLmNvbYINKi5leGFtcGxlLmNvbYINKi5leGFtcGxl
Lm5ldIITYXBpLmNsb3VkZmxhcmUudGVzdIISKi50ZWFtLndvcmtlcnMuZGV2MB0G
A1UdDgQWBBSQYLaaa0kSgtC8vFL9k3tY1abi/zAKBggqhkjOPQQDAgNIADBFAiEA
wGjR7c/mCWD9bL2xeNbJXAevllOpzNQbcGgXB9BG7nUCIC5DKI1rIZcCL+ticOT/
i7KeGOTrdSRPDlQ6smBLtBuZ
-----END CERTIFICATE-----`;

/** Its key. */
export const ZONE_KEY = `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgyIf++spEaTyN/dU8
qQx/XuRkSG88f3jVB6IhK8M+NqWhRANCAAQzDsxqwMyKyxru7YlAcFZy9Msw2gHt
kZs0bz/e7g0nyCgiLIj7YuID5U7Cqw/cE4C/+aJmZhOSSvlFkOs88f1m
-----END PRIVATE KEY-----`;
