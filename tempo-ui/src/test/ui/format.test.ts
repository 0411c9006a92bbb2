import { textOf } from '../../main/ui/api/values';
import { amount, axisTime, duration, roundTimes, time, zoneOffset } from '../../main/ui/parts/format';
import { currentSettings, prefer } from '../../main/ui/state/settings';
import { prettyPrint } from '../../main/ui/trace/prettyPrint';
import { equal, test } from './testing';

const NOON = Date.UTC(2020, 1, 1, 12, 5, 7, 89);
const MIDNIGHT = Date.UTC(2020, 1, 1);

test('times are those of the zone that is preferred', () => {
  const { zone } = currentSettings();
  prefer({ zone: 'utc' });
  equal([time(NOON), time(NOON, true)], ['2020-02-01 12:05:07', '2020-02-01 12:05:07.089']);
  equal([axisTime(NOON), axisTime(MIDNIGHT)], ['12:05:07', '1 Feb']);
  const now = new Date();
  equal(time(now.getTime(), true).slice(-12), now.toISOString().slice(11, -1));
  prefer({ zone: 'Asia/Kolkata' });
  equal([time(NOON), zoneOffset(NOON)], ['2020-02-01 17:35:07', 19_800_000]);
  prefer({ zone: 'local' });
  equal(time(NOON).slice(-8), new Date(NOON).toTimeString().slice(0, 8));
  prefer({ zone });
});

test('the days of an axis have their dates on both sides of a change of clocks', () => {
  const { zone } = currentSettings();
  const days = (month: number, day: number) =>
    roundTimes(Date.UTC(2026, month, day, 12), Date.UTC(2026, month, day + 4, 12), 4).map(axisTime);
  prefer({ zone: 'Europe/Berlin' });
  equal(days(9, 23), ['24 Oct', '25 Oct', '26 Oct', '27 Oct']);
  equal(days(2, 27), ['28 Mar', '29 Mar', '30 Mar', '31 Mar']);
  prefer({ zone: 'America/Havana' });
  equal(days(2, 6), ['7 Mar', '8 Mar', '9 Mar', '10 Mar']);
  prefer({ zone });
});

test('numbers are not rounded into other ones', () => {
  equal([69e9, 120e9, 59.99e9, 5400e9].map(duration), ['1 min 9 s', '2 min', '1 min', '1 h 30 min']);
  equal([amount(1158, 'count'), amount(0.998, 'share')], ['1,158', '99.8%']);
  equal(
    prettyPrint('{"big":12345678901234567890,"price":1.10,"a":[ ],"s":"\\", {"}'),
    '{\n  "big": 12345678901234567890,\n  "price": 1.10,\n  "a": [],\n  "s": "\\", {"\n}',
  );
  equal(
    textOf({ kvlistValue: { values: [{ key: 'n', value: { intValue: '9007199254740993' } }] } }),
    '{"n":9007199254740993}',
  );
});
