import { placeIn, releasesIn } from '../../main/ui/api/releases';
import { changeIn, type Step } from '../../main/ui/views/explore/trend';
import { equal, test } from './testing';

const HOUR = { start: 0, end: 3600 };

/** The change in an hour of steps that are steady but for what `differing` returns for a minute. */
function change(differing: (minute: number) => Partial<Step> | false, present?: number): string | undefined {
  const steps = Array.from({ length: 60 }, (_, minute): [number, Step] => [
    60_000 * (minute + 1),
    { rate: 2, failing: 0, p50: 0.01, p95: 0.02 + 0.002 * (minute % 5), ...differing(minute) },
  ]);
  return changeIn(new Map(steps), HOUR, 60, present)?.text;
}

test('a lasting change is reported, and one bad minute is not', () => {
  equal(
    change(() => false),
    undefined,
  );
  equal(
    change((minute) => minute === 55 && { p50: 3, p95: 9, failing: 0.1 }),
    undefined,
  );
  equal(
    change((minute) => minute >= 47 && { p95: 0.16 }),
    'p95 24 ms → 160 ms',
  );
  equal(
    change((minute) => minute >= 45 && { rate: 0, p50: 0, p95: 0 }),
    'rate 2/s → 0/s',
  );
});

test('work that still runs is not missing', () => {
  const jobs = (minute: number) => (minute < 48 ? { p50: 700, p95: 720 } : { rate: 0, p50: 0, p95: 0 });
  equal(change(jobs, 3_600_000), undefined);
  equal(change(jobs, 7_200_000), 'rate 2/s → 0/s');
});

test('releases are those of the place that a query asks for', () => {
  equal(
    placeIn(
      '{ resource.service.name = "a" && resource.env = "prod" && .k8s.cluster.name != "b" && .user = 1 && status = error' +
        ' && (resource.region = "eu" || resource.region = "us") && resource.service.version = "2" }',
    ),
    ['resource.env = "prod"', '.k8s.cluster.name != "b"', '(resource.region = "eu" || resource.region = "us")'],
  );
});

test('more errors outrank a lower duration', () => {
  equal(
    change((minute) => minute >= 45 && { failing: 0.2, p50: 0.0001 }),
    'errors 0% → 10%',
  );
});

test('a release has a time only if it appears after the version before it', () => {
  const running = (service: string, version: string, minute: number) => ({
    labels: Object.entries({ 'resource.service.name': service, 'resource.service.version': version }).map(
      ([key, stringValue]) => ({ key, value: { stringValue } }),
    ),
    samples: [{ timestampMs: String(60_000 * (minute + 1)), value: 5 }],
  });
  const series = [
    running('cart', '1.1', 40),
    running('cart', '1.0', 0),
    running('web', '9', 0),
    running('web', '10', 0),
    running('mail', '3', 20),
  ];
  equal(releasesIn(series, HOUR), [
    { service: 'cart', version: '1.1', previous: '1.0', at: 2400 },
    { service: 'web', version: '10', previous: '9' },
  ]);
});

test('a version follows one of its own environment', () => {
  const running = (environment: string, version: string, minute: number) => ({
    labels: Object.entries({
      'resource.service.name': 'cart',
      'resource.service.version': version,
      'resource.deployment.environment.name': environment,
    }).map(([key, stringValue]) => ({ key, value: { stringValue } })),
    samples: [{ timestampMs: String(60_000 * (minute + 1)), value: 5 }],
  });
  equal(releasesIn([running('prod', '1.5', 40), running('prod', '1.4', 0), running('staging', '1.6', 0)], HOUR), [
    { service: 'cart', environment: 'prod', version: '1.5', previous: '1.4', at: 2400 },
  ]);
});
