package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;

import io.tempo.core.testing.Seeds;

import org.junit.jupiter.api.Test;

import java.util.Random;

/** Stored fingerprints were made with Guava's MurmurHash3, so that is the oracle. */
final class FingerprintTest {

    private final Random random = new Random(Seeds.ofRun());

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    @Test
    void rangesOfAllLengthsHaveGuavasHash() {
        for (int length = 0; length < 200; length++) {
            int offset = random.nextInt(20);
            byte[] bytes = bytes(offset + length + random.nextInt(20));
            assertThat(Fingerprint.of(bytes, offset, length).toBytes())
                    .isEqualTo(Hashing.murmur3_128().hashBytes(bytes, offset, length).asBytes());
        }
    }

    @Test
    void keysAndValuesOfAllLengthsHaveGuavasHash() {
        for (int keyLength = 0; keyLength < 40; keyLength++) {
            for (int valueLength = 0; valueLength < 40; valueLength++) {
                byte[] key = bytes(keyLength);
                byte[] value = bytes(valueLength);
                HashCode expected =
                        Hashing.murmur3_128()
                                .newHasher()
                                .putBytes(value)
                                .putBytes(key)
                                .putInt(keyLength)
                                .hash();
                assertThat(Fingerprint.of(key, value).toBytes()).isEqualTo(expected.asBytes());
            }
        }
    }
}
