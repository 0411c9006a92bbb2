package io.tempo.querier.api;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import io.tempo.core.tempopb.SearchTagsV2Response;
import io.tempo.core.tempopb.SearchTagsV2Scope;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Computes which parts of a growing result a streaming client has not received yet. Each function
 * keeps the state of one stream.
 */
final class StreamingDeltas {

    private StreamingDeltas() {}

    /** The elements of the list that are new or have changed since the answer before. */
    static <M extends Message> UnaryOperator<M> ofList() {
        Set<Object> sent = new HashSet<>();
        return answer -> {
            FieldDescriptor list = MessageSplitter.list(answer);
            List<?> all = (List<?>) answer.getField(list);
            List<?> fresh = all.stream().filter(element -> !sent.contains(element)).toList();
            sent.clear();
            sent.addAll(all);
            return MessageSplitter.typed(answer.toBuilder().setField(list, fresh).build());
        };
    }

    static UnaryOperator<SearchTagsV2Response> ofScopedNames() {
        Map<String, Set<String>> sent = new HashMap<>();
        return answer -> {
            SearchTagsV2Response.Builder fresh = answer.toBuilder().clearScopes();
            for (SearchTagsV2Scope scope : answer.getScopesList()) {
                Set<String> known = sent.computeIfAbsent(scope.getName(), s -> new HashSet<>());
                var names = scope.getTagsList().stream().filter(known::add).toList();
                if (!names.isEmpty()) {
                    fresh.addScopes(scope.toBuilder().clearTags().addAllTags(names));
                }
            }
            return fresh.build();
        };
    }
}
