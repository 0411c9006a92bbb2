/** For a confidence of 95%, one-sided. */
const Z = 1.645;

/** A share from 0 to 1, observed in a sample of some size. */
export interface Observed {
  share: number;
  size: number;
}

/** By how much one share exceeds another at least; not positive if chance explains the difference. */
export function certainExcess(first: Observed, second: Observed): number {
  return wilsonBound(first, -Z) - wilsonBound(second, Z);
}

/** A bound of the Wilson score interval. */
function wilsonBound({ share, size }: Observed, z: number): number {
  const n = Math.max(1, size);
  return (
    (share + (z * z) / (2 * n) + z * Math.sqrt((share * (1 - share)) / n + (z * z) / (4 * n * n))) / (1 + (z * z) / n)
  );
}
