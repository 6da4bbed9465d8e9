// A shop with Express's usual middleware. Its session cookie is named `id`, which does not reveal the server.

import cookieParser from "cookie-parser";
import csurf from "csurf";
import express from "express";
import session from "express-session";

const SHARED = "public, max-age=0, s-maxage=120";

const page = (heading, rest = "") => `<!doctype html><title>Shop</title><link rel="icon" href="data:,">
<link rel="stylesheet" href="/assets/site.css">
<a href="/">Home</a> <a href="/products">Products</a> <a href="/contact">Contact</a> <a href="/login">Login</a>
<h1>${heading}</h1>${rest}<script src="/assets/site.js"></script>`;

const form = (action, token = "") => `<form method="post" action="${action}">
<input type="hidden" name="_csrf" value="${token}"><input name="text"><button>Send</button></form>`;

const app = express();
app.use("/assets", express.static("assets", { maxAge: "1h" }));
app.use(express.static("public"));
app.use(express.urlencoded(), cookieParser());
app.use(session({ name: "id", secret: "test", resave: false, saveUninitialized: false }));

// Public for guests and private for members, without `Vary`.
app.get("/", ({ session: { user } }, response) => {
  response.set("Cache-Control", user === undefined ? SHARED : "private, no-cache");
  response.send(page(`Home: ${user ?? "a guest"}`, `<img src="/me/avatar.svg" alt="">${form("/logout")}`));
});
app.get("/products", (_request, response) => response.set("Cache-Control", SHARED).send(page("Products")));
app.get("/me/avatar.svg", ({ session: { user } }, response) => {
  response.type("svg").send(`<svg xmlns="http://www.w3.org/2000/svg"><title>${user ?? "nobody"}</title></svg>`);
});

app.get("/login", (_request, response) => response.send(page("Login", form("/login"))));
app.post("/login", (request, response) => {
  request.session.user = request.body.text;
  response.redirect(303, "/");
});
app.post("/logout", (request, response) => request.session.destroy(() => response.redirect(303, "/")));

// The token belongs to the visitor's cookie, although the page has a lifetime.
app.use("/contact", csurf({ cookie: true }));
app.get("/contact", (request, response) => {
  response.set("Cache-Control", SHARED).send(page("Contact", form("/contact", request.csrfToken())));
});
app.post("/contact", (_request, response) => response.send(page("Thank you")));

app.listen(Number(process.env.PORT), "127.0.0.1");
