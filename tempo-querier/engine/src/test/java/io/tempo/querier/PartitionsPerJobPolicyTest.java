package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PartitionsPerJobPolicyTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a small scan is one job,              12,    8, 12,  8, 12",
        "each processor gets a share,          12,   70, 12,  2,  6",
        "a share is not split again,            6,   35, 12,  2,  6",
        "no processor gets a second share,     12,   70, 12,  5,  3",
        "more processors than partitions,      12,   70, 12, 16,  1",
        "one processor does all,               12,   60, 12,  1, 12",
        "jobs stay as small as row groups,     12,  300, 12,  2,  2",
        "a partition cannot be split,          12, 9000, 12,  2,  1",
        "the partitions have gone meanwhile,   12,   70,  0,  2,  1"
    })
    void partitionsShareAJob(
            String name, int asked, long megabytes, int owned, int processors, int expected) {
        assertThat(
                        PartitionsPerJobPolicy.partitions(
                                asked, megabytes * 1_000_000, owned, processors))
                .as(name)
                .isEqualTo(expected);
    }
}
