import { useClockSkew } from '../state/serverClock';
import { duration } from './format';

/** Says so if the clocks of the server and the browser differ. */
export function ClockNote() {
  const skew = useClockSkew();
  return skew === 0 ? null : (
    <p class="note">
      {`The server's clock is ${duration(1e6 * Math.abs(skew))} ${skew > 0 ? 'ahead of' : 'behind'} this browser's, so a time range can miss traces. Correct the wrong clock, or choose a longer range.`}
    </p>
  );
}
