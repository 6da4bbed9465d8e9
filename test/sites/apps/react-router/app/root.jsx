import { useEffect } from "react";
import { Link, Outlet, Scripts, useNavigation } from "react-router";

export default function Root() {
  useEffect(() => {
    document.body.dataset.hydrated = "true";
  }, []);
  return (
    <html lang="en">
      <head>
        <title>Club</title>
        <link rel="icon" href="data:," />
      </head>
      <body>
        <nav data-state={useNavigation().state}>
          <Link to="/">Home</Link> <Link to="/posts/1">Post</Link> <Link to="/account">Account</Link>{" "}
          <Link to="/settings">Settings</Link>
        </nav>
        <Outlet />
        <Scripts />
      </body>
    </html>
  );
}
