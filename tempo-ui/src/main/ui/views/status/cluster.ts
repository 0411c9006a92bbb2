import { count } from '../../parts/format';
import { size } from './Stored';

/** The figures of a component or of one instance; absent without reports. */
interface Load {
  perSecond?: number;
  unit?: string;
  lagSeconds?: number;
  lagRecords?: number;
}

export interface Component extends Load {
  target: string;
  state: string;
  atFault: boolean;
  instances: number;
}

export interface Instance extends Load {
  target: string;
  instance: string;
  zone: string;
  version: string;
  state: string;
  atFault: boolean;
  reason: string;
  uptimeSeconds?: number;
  cpuCores?: number;
  cpuLimitCores?: number;
  heapBytes?: number;
  heapLimitBytes?: number;
}

/** The response of `/status/cluster`. */
export interface Cluster {
  mode: 'monolithic' | 'replicas' | 'microservices';
  verdict: 'healthy' | 'degraded' | 'unknown';
  unknown?: string;
  problems: { cause: string; effect: string; nextStep: string; since: string }[];
  endedProblems: { cause: string; since: string; until: string }[];
  hints: { text: string }[];
  components: Component[];
  instances: Instance[];
  services: {
    tenant: string;
    service: string;
    spansPerSecond: number;
    bytesPerSecond: number;
    refusedPerSecond: number;
  }[];
  kafka?: { state: string };
  storage: { state: string; backend: string; bytes: number; retentionSeconds: number };
}

/** The class that colours a state. A part that only suffers from another's fault is not red. */
export function toneOf({ state, atFault = true }: { state: string; atFault?: boolean }): 'fine' | 'wrong' | 'neutral' {
  if (state === 'ok' || state === 'ready') {
    return 'fine';
  }
  return atFault && ['lost', 'missing', 'unready', 'failing', 'degraded'].includes(state) ? 'wrong' : 'neutral';
}

export function figure(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 3 });
}

export function throughput({ perSecond, unit }: Load): string {
  if (perSecond === undefined) {
    return '';
  }
  return unit === 'bytes' ? `${size(perSecond)}/s` : `${figure(perSecond)} ${unit}/s`;
}

export function lag({ lagSeconds, lagRecords }: Load): string {
  if (lagSeconds !== undefined) {
    return `${lagSeconds.toLocaleString('en')} s`;
  }
  return lagRecords === undefined ? '' : count(lagRecords, 'record');
}
