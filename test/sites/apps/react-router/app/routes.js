import { index, route } from "@react-router/dev/routes";

export default [
  index("routes/home.jsx"),
  route("posts/:id", "routes/post.jsx"),
  route("account", "routes/account.jsx"),
  route("settings", "routes/settings.jsx"),
  route("forecast/:place", "routes/forecast.jsx"),
];
