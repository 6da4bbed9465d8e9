// A page that depends on a cookie, and has the same lifetime for all visitors.

import { redirect } from "react-router";
import { preferences, SHARED } from "../site.server.js";
import { TextForm } from "../text-form.jsx";

export const headers = () => SHARED;

export const loader = async ({ request }) => (await preferences.parse(request.headers.get("Cookie")))?.theme ?? "light";

export async function action({ request }) {
  const theme = (await request.formData()).get("text");
  return redirect("/settings", { headers: { "Set-Cookie": await preferences.serialize({ theme }) } });
}

export default function Settings({ loaderData }) {
  return (
    <>
      <h1>Settings: {loaderData}</h1>
      <TextForm />
    </>
  );
}
