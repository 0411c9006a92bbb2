package io.tempo.metricsgen.registry;

import io.tempo.core.model.SeededHash;

/**
 * Estimates the number of distinct hashes, within a few percent, in 1 KB: HyperLogLog (P. Flajolet
 * and others, 2007) with 1024 registers.
 */
final class HyperLogLog {

    private static final int PRECISION = 10;
    private static final int REGISTERS = 1 << PRECISION;
    private static final double ALPHA = 0.7213 / (1 + 1.079 / REGISTERS);

    /** The registers; null while nothing has been added. */
    private byte[] registers;

    /**
     * Adds a result of {@link SeededHash#mix}. That function maps consecutive numbers to
     * equidistant values, which would share registers, so the hash is finalized here.
     */
    void add(long mixed) {
        long hash = SeededHash.finishLong(mixed);
        int register = (int) (hash >>> (Long.SIZE - PRECISION));
        int rank = Long.numberOfLeadingZeros(hash << PRECISION | REGISTERS >> 1) + 1;
        if (registers == null) {
            registers = new byte[REGISTERS];
        }
        if (registers[register] < rank) {
            registers[register] = (byte) rank;
        }
    }

    void clear() {
        registers = null;
    }

    long estimate() {
        if (registers == null) {
            return 0;
        }
        double sum = 0;
        int empty = 0;
        for (byte register : registers) {
            sum += 1.0 / (1L << register);
            empty += register == 0 ? 1 : 0;
        }
        double raw = ALPHA * REGISTERS * REGISTERS / sum;
        return Math.round(
                raw <= 2.5 * REGISTERS && empty > 0
                        ? REGISTERS * Math.log((double) REGISTERS / empty)
                        : raw);
    }
}
