import type { MapNode } from '../../main/ui/api/map';
import { isNodeOf, serviceCondition } from '../../main/ui/parts/services';
import { boxNamesOf } from '../../main/ui/views/map/names';
import { equal, test } from './testing';

function boxes(...names: string[]): string[] {
  const nodes = names.map((name): MapNode => ({ id: name, kind: 'database', name, requests: 1, failed: 0 }));
  return [...boxNamesOf(nodes).values()];
}

test('the box of a database names its system', () => {
  equal(
    boxes('redis 127.0.0.1:24379', 'postgresql 127.0.0.1:24432/shop', 'microsoft.sql_server db-1/orders', 'redis'),
    ['redis 127.0.0.1', 'postgresql shop', 'sql_server orders', 'redis'],
  );
});

test('a long name of a database is kept, and its system is abbreviated', () => {
  equal(boxes('postgresql db/inventory', 'postgresql db/notifications_2024'), [
    'postgr… inventory',
    'notifications_2024',
  ]);
});

test('databases of the same system get different names', () => {
  equal(boxes('redis 127.0.0.1:24379', 'redis 127.0.0.1:24380'), ['127.0.0.1:24379', '127.0.0.1:24380']);
  equal(boxes('postgresql eu-1/shop2', 'postgresql us-1/shop2'), ['eu-1/shop2', 'us-1/shop2']);
});

test('a service is found on a map that omits its namespace', () => {
  const node = { kind: 'service', name: 'cart', condition: 'span:service = `eu/cart`' } as const;
  equal(
    ['cart', 'eu/cart', 'us/cart', 'art'].map((service) => isNodeOf(service, node)),
    [true, true, false, false],
  );
  equal(isNodeOf('cart', { ...node, name: 'eu/cart' }), true);
});

test('spans without a service name have an empty one', () => {
  equal(serviceCondition('').value, '""');
});
