package io.tempo.querier.incident;

import com.google.common.collect.Maps;

import io.tempo.querier.diagnosis.ChangeReport;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The places of a finding in the call tree of its report. */
record CallPath(Map<Integer, ChangeReport.Node> tree, List<Integer> ids) {

    static CallPath of(ChangeReport report, ChangeReport.Finding finding) {
        return new CallPath(
                Maps.uniqueIndex(report.tree(), ChangeReport.Node::id), finding.nodes());
    }

    /** The nodes of the finding's own operation. */
    Stream<ChangeReport.Node> ends() {
        return ids.stream().map(tree::get).filter(Objects::nonNull);
    }

    /** These, and all above them. */
    Stream<ChangeReport.Node> nodes() {
        return ends().flatMap(end -> Stream.iterate(end, Objects::nonNull, this::parentOf));
    }

    private ChangeReport.Node parentOf(ChangeReport.Node node) {
        return node.parent() == null ? null : tree.get(node.parent());
    }

    /** Whether one of the two is on the path of the other. */
    boolean isInLineWith(CallPath other) {
        return nodes().anyMatch(node -> other.ids.contains(node.id()))
                || other.nodes().anyMatch(node -> ids.contains(node.id()));
    }

    boolean sharesRequestsWith(CallPath other) {
        Set<ChangeReport.Node> own = nodes().collect(Collectors.toSet());
        return other.nodes().anyMatch(own::contains);
    }
}
