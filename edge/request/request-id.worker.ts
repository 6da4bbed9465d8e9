// Names requests in logs and responses. A name is no secret, so it needs no cryptography, which would take a tenth of a
// hit's time.

const digits = (): string =>
  Math.floor(Math.random() * 2 ** 32)
    .toString(16)
    .padStart(8, "0");

/** 32 hexadecimal digits, as a trace id has (W3C Trace Context section 3.2.2.3). */
export const newRequestId = (): string => digits() + digits() + digits() + digits();
