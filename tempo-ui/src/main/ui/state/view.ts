/** The state of the page: the parameters of its URL. */
export type View = Readonly<Record<string, string | undefined>>;
