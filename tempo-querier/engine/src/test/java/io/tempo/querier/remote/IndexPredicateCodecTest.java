package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;

import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.jobs.FrontendMessage;

import org.junit.jupiter.api.Test;

import java.util.List;

final class IndexPredicateCodecTest {

    private static final IndexPredicate LEAF = new IndexPredicate.Exists("span.a");

    /** Alternates between the two operators, since equal ones are flattened. */
    private static IndexPredicate nested(int levels, IndexPredicate innermost) {
        IndexPredicate condition = innermost;
        for (int level = levels - 1; level >= 0; level--) {
            List<IndexPredicate> operands = List.of(LEAF, condition);
            condition =
                    level % 2 == 0
                            ? new IndexPredicate.AllOf(operands)
                            : new IndexPredicate.AnyOf(operands);
        }
        return condition;
    }

    private static IndexPredicate asReceived(IndexPredicate condition)
            throws InvalidProtocolBufferException {
        FrontendMessage.Builder sent = FrontendMessage.newBuilder();
        sent.getJobBuilder()
                .getJobBuilder()
                .getIndexBuilder()
                .getMatchBuilder()
                .setCondition(IndexPredicateCodec.encode(condition));
        FrontendMessage received = FrontendMessage.parseFrom(sent.build().toByteString());
        return IndexPredicateCodec.decode(
                received.getJob().getJob().getIndex().getMatch().getCondition());
    }

    @Test
    void aConditionOfTheGreatestDepthArrivesWhole() throws Exception {
        IndexPredicate condition = nested(IndexPredicateCodec.MAX_DEPTH, LEAF);

        assertThat(asReceived(condition)).isEqualTo(condition);
    }

    @Test
    void levelsThatProtobufCouldNotParseExcludeNothing() throws Exception {
        assertThat(asReceived(nested(250, LEAF)))
                .isEqualTo(nested(IndexPredicateCodec.MAX_DEPTH, IndexPredicate.ALWAYS));
    }
}
