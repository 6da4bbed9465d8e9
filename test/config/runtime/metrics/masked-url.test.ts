// Which parts of a URL are taken for secrets.

import { expect, test } from "vitest";
import { maskedUrl } from "../../../../config/runtime/metrics/masked-url.ts";

const SITE = "https://a1b2c3d4e5f6.shop.example";

test.each([
  ["/accounts/reset/MQ/c9x1ab-5f4dcc3b5aa765d61d8327deb882cf99/", "/accounts/reset/MQ/…/"],
  ["/invite/123e4567-e89b-12d3-a456-426614174000/accept", "/invite/…/accept"],
  ["/key/DEADBEEFCAFEBABE", "/key/…"],
  ["/s/Xk3-_9fQz-Lm2P_a7Bv", "/s/…"],
  ["/login/eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.abc", "/login/….abc"],
  ["/order/4111111111111111", "/order/…"],
  ["/licence/7KQ2-MAXD-ABEF", "/licence/…"],
  ["/shop;jsessionid=1/cart;a=b", "/shop/cart"],
  ["/shop%3Bjsessionid%3D1A530637289A03B07199A44E8D531427", "/…"],
  ["/r/%35%66%34%64%63%63%33%62%35%61%61%37", "/r/…"],
  ["/r/%2535%2566%2534%2564%2563%2563%2533%2562%2535%2561", "/r/…"],
  ["/v1/webhooks/mrd_aaaaaaaaaaaa", "/v1/webhooks/…"],
  ["/unsubscribe/ann%40example.com", "/unsubscribe/…"],
  ["/invoices/5f4dcc3b5aa765d6.pdf", "/invoices/….pdf"],
  ["/reset?token=5f4dcc3b5aa765d6&lang=de", "/reset?token=…&lang=de"],
])("%s is recorded as %s", (path, masked) => {
  expect(maskedUrl(SITE + path)).toBe(SITE + masked);
  expect(maskedUrl(SITE + masked)).toBe(SITE + masked);
});

test.each([
  "/blog/green-tea-500g-2024",
  "/2024/01/31/how-to-use-k8s-with-s3-and-ec2/",
  "/archive/20240131",
  "/products/12345678",
  "/api/getUserById",
  "/reviews/rtx4090-vs-rx7900xtx",
  "/docs/internationalization",
  "/img/logo@2x.png",
  "/js/jquery-3.7.1.min.js",
  "/%D1%87%D0%B0%D0%B9-%D0%B7%D0%B5%D0%BB%D0%B5%D0%BD%D1%8B%D0%B9",
  "/search?",
])("%s stays whole", (path) => expect(maskedUrl(SITE + path)).toBe(SITE + path));
