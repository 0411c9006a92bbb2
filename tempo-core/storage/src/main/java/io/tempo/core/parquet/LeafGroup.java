package io.tempo.core.parquet;

import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.Repetition;
import io.tempo.core.parquet.schema.SchemaNode;

import java.util.BitSet;
import java.util.List;

/**
 * A group of leaf columns that repeat together: those directly below one repeated node. They have
 * the same repetition levels, with an entry for each element of the group and for each empty list.
 * Immutable.
 */
final class LeafGroup {

    /** The group that this one repeats within; null for the rows themselves. */
    final LeafGroup parent;

    /** Definition level of an element. */
    final int definition;

    /** Position among all groups of the schema; parents come first. */
    final int ordinal;

    /**
     * The leaf that supplies the group's levels: one with a value for every element, if there is
     * one.
     */
    private int presence = -1;

    private boolean certain;

    /** The last leaf in this group or below it. */
    private int lastLeaf;

    private LeafGroup(LeafGroup parent, int definition, int ordinal) {
        this.parent = parent;
        this.definition = definition;
        this.ordinal = ordinal;
    }

    int presence() {
        return presence;
    }

    boolean endsWith(Leaf leaf) {
        return leaf.ordinal() == lastLeaf;
    }

    /** Whether every element of the group has a value of the leaf. */
    boolean requires(Leaf leaf) {
        return leaf.maxDefinition() == definition;
    }

    /**
     * The group of each leaf of a schema.
     *
     * @param unsure leaves that must not supply the levels
     * @throws IllegalArgumentException if a repeated node has no leaf of its own
     */
    static LeafGroup[] of(ParquetSchema schema, BitSet unsure) {
        Walk walk = new Walk(schema.leaves(), unsure);
        walk.children(schema.root().children(), new LeafGroup(null, 0, walk.groups++), 0);
        for (LeafGroup group : walk.byLeaf) {
            for (LeafGroup g = group; g.parent != null; g = g.parent) {
                if (g.presence < 0) {
                    throw new IllegalArgumentException("a repeated node has no leaf of its own");
                }
            }
        }
        return walk.byLeaf;
    }

    private static final class Walk {
        final List<Leaf> leaves;
        final BitSet unsure;
        final LeafGroup[] byLeaf;
        int groups;
        int next;

        Walk(List<Leaf> leaves, BitSet unsure) {
            this.leaves = leaves;
            this.unsure = unsure;
            this.byLeaf = new LeafGroup[leaves.size()];
        }

        void children(List<SchemaNode> nodes, LeafGroup group, int definition) {
            for (SchemaNode node : nodes) {
                int d = definition + (node.repetition() == Repetition.REQUIRED ? 0 : 1);
                LeafGroup own =
                        node.repetition() == Repetition.REPEATED
                                ? new LeafGroup(group, d, groups++)
                                : group;
                switch (node) {
                    case SchemaNode.Group g -> children(g.children(), own, d);
                    case SchemaNode.Primitive p -> {
                        Leaf leaf = leaves.get(next);
                        byLeaf[next++] = own;
                        if (!unsure.get(leaf.ordinal())
                                && (own.presence < 0 || (!own.certain && own.requires(leaf)))) {
                            own.presence = leaf.ordinal();
                            own.certain = own.requires(leaf);
                        }
                    }
                }
                own.lastLeaf = next - 1;
                group.lastLeaf = next - 1;
            }
        }
    }
}
