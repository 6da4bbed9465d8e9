// Public for guests and private for members, without `Vary`. An empty name logs out.

import { data, redirect } from "react-router";
import { members, SHARED } from "../site.server.js";
import { TextForm } from "../text-form.jsx";

export const headers = ({ loaderHeaders }) => loaderHeaders;

export async function loader({ request }) {
  const name = (await members.getSession(request.headers.get("Cookie"))).get("name");
  return data(name ?? "a guest", { headers: name === undefined ? SHARED : { "Cache-Control": "private, no-cache" } });
}

export async function action({ request }) {
  const name = (await request.formData()).get("text");
  const session = await members.getSession();
  session.set("name", name);
  const cookie = await (name === "" ? members.destroySession(session) : members.commitSession(session));
  return redirect("/account", { headers: { "Set-Cookie": cookie } });
}

export default function Account({ loaderData }) {
  return (
    <>
      <h1>Account: {loaderData}</h1>
      <TextForm />
    </>
  );
}
