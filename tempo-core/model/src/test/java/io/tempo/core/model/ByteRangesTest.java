package io.tempo.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.Random;

class ByteRangesTest {

    @Test
    void everyByteOfARangeCountsAndNoOther() {
        for (int length = 0; length <= 70; length++) {
            byte[] around = new byte[length + 6];
            new Random(length).nextBytes(around);
            byte[] exact = Arrays.copyOfRange(around, 3, 3 + length);
            for (int changed = 0; changed < around.length; changed++) {
                around[changed] ^= Byte.MIN_VALUE;
                assertThat(ByteRanges.equal(around, 3, exact, 0, length))
                        .as("byte %d of %d", changed - 3, length)
                        .isEqualTo(changed < 3 || changed >= 3 + length);
                around[changed] ^= Byte.MIN_VALUE;
            }
        }
    }
}
