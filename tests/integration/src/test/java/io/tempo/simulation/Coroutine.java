package io.tempo.simulation;

import com.google.common.util.concurrent.Uninterruptibles;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Semaphore;

/** A background thread of the product that runs only while the simulation waits for it. */
final class Coroutine extends Thread implements Task {

    /**
     * Real time. A step takes this long only if it is blocked on something that is not simulated.
     */
    static final Duration HANG = Duration.ofMinutes(3);

    private static final int MAX_STEPS_TO_FINISH = 10_000;

    private final SimulatedProcess process;
    private final Runnable loop;
    private final Semaphore resumed = new Semaphore(0);
    private final Semaphore yielded = new Semaphore(0);

    // The semaphores order the accesses of the two threads to these fields.
    private Instant due = Instant.MIN;
    private boolean progress;
    private boolean finishing;
    private boolean aborted;
    private boolean ended;

    /** Unwinds the thread of a process that has ended. */
    private static final class Abort extends Error {}

    Coroutine(SimulatedProcess process, String name, Runnable loop) {
        super(process.name() + "/" + name);
        this.process = process;
        this.loop = loop;
        setDaemon(true);
    }

    static Coroutine current() {
        if (Thread.currentThread() instanceof Coroutine thread) {
            return thread;
        }
        throw Simulation.active().escaped("waits");
    }

    @Override
    public void start() {
        process.add(this);
        super.start();
    }

    @Override
    public void run() {
        try {
            awaitStep();
            loop.run();
        } catch (Abort expected) {
            // The process has ended.
        } catch (RuntimeException | Error e) {
            Simulation.active().failed("the thread " + getName() + " has died", e);
        } finally {
            ended = true;
            yielded.release();
        }
    }

    /** Returns control to the simulation, which resumes this thread after that time or later. */
    void yieldFor(Duration time) {
        due = Simulation.active().now().plus(time);
        yielded.release();
        awaitStep();
    }

    private void awaitStep() {
        resumed.acquireUninterruptibly();
        if (aborted || process.isDead()) {
            throw new Abort();
        }
    }

    /** Notes that the loop has found work, so that it need not wait before it looks for more. */
    void noteProgress() {
        progress = true;
    }

    boolean takeProgress() {
        boolean noted = progress;
        progress = false;
        return noted;
    }

    /** Whether another thread waits for this one to end. */
    boolean isFinishing() {
        return finishing;
    }

    @Override
    public String name() {
        return getName().substring(process.name().length() + 1);
    }

    @Override
    public boolean isDue(Instant now) {
        return !ended && !now.isBefore(due);
    }

    @Override
    public void step() {
        resumed.release();
        if (!Uninterruptibles.tryAcquireUninterruptibly(yielded, HANG)) {
            AssertionError hang = new AssertionError("the thread " + getName() + " hangs");
            hang.setStackTrace(getStackTrace());
            throw hang;
        }
    }

    /** Runs a thread that was told to stop until it ends. */
    void finish() {
        finishing = true;
        for (int steps = 0; isAlive() && !ended; steps++) {
            if (steps == MAX_STEPS_TO_FINISH) {
                throw new AssertionError("the thread " + getName() + " does not stop");
            }
            step();
        }
    }

    /** Ends a thread that nobody has waited for. */
    void abort() {
        aborted = true;
        finish();
    }
}
