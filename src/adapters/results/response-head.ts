/**
 * The status line and headers for a copy of a response. One that was fetched can have what the constructor of `Response`
 * refuses: then a status above 599 becomes 502, and a reason phrase is left out.
 */
export const headOf = ({ status, statusText, headers }: Response): ResponseInit =>
  status > 599
    ? { status: 502, headers }
    : { status, statusText: /^[\t\x20-\x7e\x80-\xff]*$/.test(statusText) ? statusText : '', headers };
