import type { CallNode, Finding } from '../../api/changes';

/**
 * Puts findings under a more important one from which they follow: the self time of the caller of a changed call, and
 * calls of the same request that an error removes or ends early.
 */
export function folded(
  findings: Finding[],
  tree: Pick<CallNode, 'id' | 'parent'>[],
): { finding: Finding; consequences: Finding[] }[] {
  const parents = new Map(tree.map(({ id, parent }) => [id, parent]));
  const rootOf = (id: number): number => (parents.get(id) == null ? id : rootOf(parents.get(id)!));
  const follows = ({ kind, nodes }: Finding, cause: Finding) =>
    !cause.usual &&
    nodes.length > 0 &&
    (kind === 'slower'
      ? cause.kind === 'more_calls' && cause.nodes.some((id) => nodes.includes(parents.get(id) ?? -1))
      : cause.kind === 'errors' &&
        nodes.every((id) => cause.nodes.map(rootOf).includes(rootOf(id))) &&
        (kind === 'faster' || (kind === 'fewer_calls' && nodes.every((id) => id !== rootOf(id)))));
  const leading: ReturnType<typeof folded> = [];
  for (const finding of findings) {
    const cause = leading.find((one) => follows(finding, one.finding));
    cause ? cause.consequences.push(finding) : leading.push({ finding, consequences: [] });
  }
  return leading;
}
