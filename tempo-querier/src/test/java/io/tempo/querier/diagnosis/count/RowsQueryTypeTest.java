package io.tempo.querier.diagnosis.count;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RowsQueryTypeTest {

    @Test
    void eachQueryHasAWireNameOfItsOwn() {
        assertThat(RowsQueryType.ALL)
                .<Class<?>>extracting(RowsQueryType::type)
                .containsExactlyInAnyOrder(RowsQuery.class.getPermittedSubclasses());
        assertThat(RowsQueryType.ALL).extracting(RowsQueryType::wireName).doesNotHaveDuplicates();
    }
}
