import { count } from '../../parts/format';
import { lag, throughput, toneOf, type Cluster } from './cluster';
import { size } from './Stored';

/** Each path has steps, and each step the parts that work side by side. Each part appears once. */
type Diagram = Record<string, string[][]>;

const MICROSERVICES: Diagram = {
  Write: [['distributor'], ['kafka'], ['block-builder', 'live-store', 'metrics-generator']],
  Read: [['query-frontend'], ['querier']],
  Storage: [['backend-scheduler'], ['backend-worker'], ['storage']],
};

const REPLICAS: Diagram = { 'Write and read': [['all'], ['storage']] };

function describe(
  part: string,
  { components, kafka, storage }: Cluster,
): [name: string, part: { state: string }, ...facts: string[]] {
  const component = components.find(({ target }) => target === part);
  if (component) {
    const { state, instances } = component;
    const behind = lag(component);
    return [
      part === 'all' ? 'Replicas' : part,
      component,
      state === 'unknown' ? '' : count(instances, 'instance'),
      throughput(component),
      behind && `lag ${behind}`,
    ];
  }
  return part === 'kafka'
    ? ['Kafka', kafka ?? { state: 'unknown' }]
    : [storage.backend === 'local' ? 'Folder' : 'Bucket', storage, size(storage.bytes)];
}

/** The paths of spans and queries through the deployment, with the state of each part. */
export function Paths({ cluster }: { cluster: Cluster }) {
  return (
    <section class="paths">
      {Object.entries(cluster.mode === 'replicas' ? REPLICAS : MICROSERVICES).map(([title, steps]) => (
        <>
          <h2>{title}</h2>
          <ol>
            {steps.map((parts) => (
              <li>
                {parts
                  .map((part) => describe(part, cluster))
                  .map(([name, part, ...facts]) => (
                    <p class={`path-part is-${toneOf(part)}`}>
                      <strong>{name}</strong> <span class={toneOf(part)}>{part.state}</span>
                      <small>{facts.filter(Boolean).join(' · ')}</small>
                    </p>
                  ))}
              </li>
            ))}
          </ol>
        </>
      ))}
    </section>
  );
}
