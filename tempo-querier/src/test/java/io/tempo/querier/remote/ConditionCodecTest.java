package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;

import io.tempo.core.index.search.Condition;
import io.tempo.core.jobs.FrontendMessage;

import org.junit.jupiter.api.Test;

import java.util.List;

final class ConditionCodecTest {

    private static final Condition LEAF = new Condition.Exists("span.a");

    /** Alternates between the two operators, since equal ones are flattened. */
    private static Condition nested(int levels, Condition innermost) {
        Condition condition = innermost;
        for (int level = levels - 1; level >= 0; level--) {
            List<Condition> operands = List.of(LEAF, condition);
            condition =
                    level % 2 == 0 ? new Condition.AllOf(operands) : new Condition.AnyOf(operands);
        }
        return condition;
    }

    private static Condition asReceived(Condition condition) throws InvalidProtocolBufferException {
        FrontendMessage.Builder sent = FrontendMessage.newBuilder();
        sent.getJobBuilder()
                .getJobBuilder()
                .getIndexBuilder()
                .getMatchBuilder()
                .setCondition(ConditionCodec.encode(condition));
        FrontendMessage received = FrontendMessage.parseFrom(sent.build().toByteString());
        return ConditionCodec.decode(
                received.getJob().getJob().getIndex().getMatch().getCondition());
    }

    @Test
    void aConditionOfTheGreatestDepthArrivesWhole() throws Exception {
        Condition condition = nested(ConditionCodec.MAX_DEPTH, LEAF);

        assertThat(asReceived(condition)).isEqualTo(condition);
    }

    @Test
    void levelsThatProtobufCouldNotParseExcludeNothing() throws Exception {
        assertThat(asReceived(nested(250, LEAF)))
                .isEqualTo(nested(ConditionCodec.MAX_DEPTH, Condition.ALWAYS));
    }
}
