// Makes the type that a schema gives read-only, so that a message is described once: by its schema.

import type * as z from "zod";

/** `Value` with all its members and lists read-only, at any depth. Branded numbers and texts stay as they are. */
export type Frozen<Value> = Value extends string | number | boolean
  ? Value
  : Value extends object
    ? { readonly [Name in keyof Value]: Frozen<Value[Name]> }
    : Value;

/** The read-only object that has these schemas as its members. */
export type ObjectOf<Shape extends z.ZodRawShape> = Frozen<z.output<z.ZodObject<Shape>>>;
