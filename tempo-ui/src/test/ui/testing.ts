declare global {
  /** The seed of the test run, for {@link randomOf}. */
  var seed: number;
  /** How many cases a property tries that asks the server. */
  var tries: number;
  var tested: [name: string, failure: string][];
}

/** Tests a module that needs no page. JUnit runs the scripts in a browser and reports each of these (UnitsTest in tests/browser). */
export function test(name: string, body: () => void): void {
  let failure = '';
  try {
    body();
  } catch (thrown) {
    failure = String((thrown as Error).stack ?? thrown);
  }
  (globalThis.tested ??= []).push([name, failure]);
}

/** Compares two values by their JSON form. */
export function equal(actual: unknown, expected: unknown): void {
  const [found, wanted] = [actual, expected].map((value) =>
    JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part), 1),
  );
  if (found !== wanted) {
    throw new Error(`expected ${wanted}\nbut was ${found}`);
  }
}

/** Random whole numbers below a bound, the same for the same seed (Park and Miller's generator). */
export function randomOf(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => Math.floor(((state = (state * 48271) % 2147483647) / 2147483647) * bound);
}
