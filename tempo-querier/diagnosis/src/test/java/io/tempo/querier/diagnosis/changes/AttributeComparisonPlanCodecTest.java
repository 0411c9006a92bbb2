package io.tempo.querier.diagnosis.changes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Calls;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Counted;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Group;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;

class AttributeComparisonPlanCodecTest {
    private static final Operation QUERY =
            new Operation("shop/cart", "SELECT … `" + "a".repeat(9000));
    private static final ChangeReport.Example EXAMPLE =
            new ChangeReport.Example("ab".repeat(16), "f".repeat(16));
    private static final Calls SLOW =
            new Calls(2, new SlowOrFailedCalls(QUERY, 1500, "{ kind = client }"), EXAMPLE);
    private static final Group GROUP =
            new Group(
                    new Operation("", "GET /"), Collections.nCopies(3, new Counted(QUERY, "cart")));
    private static final AttributeComparisonPlan PLAN =
            new AttributeComparisonPlan(
                    List.of(new Calls(0, SlowOrFailedCalls.failed("web", ""), EXAMPLE), SLOW),
                    List.of(GROUP, GROUP));

    @Test
    void aPlanSurvivesAsAShortUrlParameter() {
        String text = AttributeComparisonPlanCodec.encode(PLAN);

        assertThat(text).matches("[\\w-]{1,1000}");
        assertThat(AttributeComparisonPlan.parse(text).calls).isEqualTo(PLAN.calls);
        assertThat(AttributeComparisonPlan.parse(text).groups).isEqualTo(PLAN.groups);
    }

    @Test
    void damagedTextIsRejected() {
        String text = AttributeComparisonPlanCodec.encode(PLAN);
        for (int length = 0; length < text.length(); length++) {
            assertRejected(text.substring(0, length));
            assertRejected(text.substring(0, length) + "!");
        }
    }

    @Test
    void aPlanThatNoComparisonMakesIsRejected() {
        for (AttributeComparisonPlan plan :
                List.of(
                        new AttributeComparisonPlan(Collections.nCopies(4, SLOW), List.of()),
                        new AttributeComparisonPlan(
                                List.of(new Calls(3, SLOW.bad(), EXAMPLE)), List.of()),
                        new AttributeComparisonPlan(
                                List.of(
                                        new Calls(
                                                0,
                                                SLOW.bad(),
                                                new ChangeReport.Example("xyz", "1"))),
                                List.of()),
                        new AttributeComparisonPlan(List.of(), Collections.nCopies(3, GROUP)))) {
            assertRejected(AttributeComparisonPlanCodec.encode(plan));
        }
    }

    private static void assertRejected(String text) {
        assertThatIllegalArgumentException()
                .as(text)
                .isThrownBy(() -> AttributeComparisonPlan.parse(text));
    }
}
