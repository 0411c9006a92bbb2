package io.tempo.core.tasks;

/**
 * Lets the owner of a thread cancel or pause a long computation. Loops whose cost depends on the
 * user's query or data call {@link #pass}. The check is bound to the thread, because value
 * predicates are shared by a query's jobs and by the indexes, and do not know their job.
 */
public final class CancellationPoint {

    /** The steps between two checks. They take from 0.1 to a few milliseconds. */
    public static final long STEPS = 1 << 17;

    private static final CancellationPoint NONE = new CancellationPoint(null);
    private static final ScopedValue<CancellationPoint> CURRENT = ScopedValue.newInstance();

    private final Runnable check;
    private long steps;

    private CancellationPoint(Runnable check) {
        this.check = check;
    }

    /**
     * Runs some work on this thread.
     *
     * @param check is called now and then by {@link #pass}. It may block, or throw to end the work
     */
    public static <T, X extends Throwable> T during(
            Runnable check, ScopedValue.CallableOp<T, X> work) throws X {
        return ScopedValue.where(CURRENT, new CancellationPoint(check)).call(work);
    }

    /**
     * Counts work, and runs the thread's check if it is due. Does nothing outside {@link #during}.
     * The caller must hold no lock that other queries need.
     *
     * @param steps about the number of bytes or numbers that the work compares
     */
    public static void pass(long steps) {
        CancellationPoint current = CURRENT.orElse(NONE);
        if (current.check == null) {
            return;
        }
        current.steps += steps;
        if (current.steps >= STEPS) {
            current.steps = 0;
            current.check.run();
        }
    }
}
