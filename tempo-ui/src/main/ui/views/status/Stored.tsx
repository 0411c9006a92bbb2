import { count, time } from '../../parts/format';

/** The stored blocks of the tenant, from `settings?stored`. */
export interface StoredBlocks {
  bytes: number;
  /** 0 for no limit. */
  maxBytes: number;
  /** Whether the size and the limit are those of all tenants together. */
  ofAllTenants: boolean;
  /** RFC 3339; absent without blocks. */
  oldest?: string;
}

const UNITS = ['KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** In the binary units in which limits are written. */
export function size(bytes: number): string {
  if (bytes < 1024) {
    return `${Math.round(bytes)} B`;
  }
  const unit = Math.floor(Math.log2(bytes) / 10) - 1;
  return `${Number((bytes / 1024 ** (unit + 1)).toPrecision(3))} ${UNITS[unit]}`;
}

/** In the largest unit of which it has two. */
export function period(seconds: number): string {
  if (seconds >= 2 * 86400) {
    return count(Math.floor(seconds / 86400), 'day');
  }
  if (seconds >= 2 * 3600) {
    return `${Math.floor(seconds / 3600)} h`;
  }
  return seconds >= 120 ? `${Math.floor(seconds / 60)} min` : `${seconds} s`;
}

/** The size of the blocks against their limit, and how far back they reach. */
export function Stored({
  stored: { bytes, maxBytes, ofAllTenants, oldest },
  retentionSeconds,
}: {
  stored: StoredBlocks;
  retentionSeconds?: number;
}) {
  const used = maxBytes > 0 ? `${size(bytes)} of ${size(maxBytes)}` : `${size(bytes)}, without a limit`;
  return (
    <>
      <h2>Stored traces</h2>
      <label class="disk stored">
        {maxBytes > 0 && <meter value={bytes / maxBytes} />}
        <span>{ofAllTenants ? `${used} for all tenants` : used}</span>
      </label>
      <p>{oldest ? `The oldest trace is from ${time(Date.parse(oldest))}.` : 'No block has been stored yet.'}</p>
      {retentionSeconds !== undefined && (
        <p>{`The default retention is ${retentionSeconds > 0 ? period(retentionSeconds) : 'unlimited'}.`}</p>
      )}
    </>
  );
}
