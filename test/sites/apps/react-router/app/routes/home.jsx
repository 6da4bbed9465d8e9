import { content, SHARED } from "../site.server.js";
import { TextForm } from "../text-form.jsx";

export const headers = () => SHARED;

export const loader = () => content.motto;

export async function action({ request }) {
  content.motto = (await request.formData()).get("text");
  return null;
}

export default function Home({ loaderData }) {
  return (
    <>
      <h1>Home: {loaderData}</h1>
      <TextForm />
    </>
  );
}
