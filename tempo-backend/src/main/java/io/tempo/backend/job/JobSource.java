package io.tempo.backend.job;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/** A scheduler as its workers see it. Thread-safe. */
public interface JobSource {

    /** How often a worker says that it lives. */
    Duration SIGN_OF_LIFE = Duration.ofSeconds(20);

    /**
     * Takes a job. Its worker has to ask every {@link #SIGN_OF_LIFE} whether it {@linkplain
     * #isWanted is still wanted}.
     *
     * @param worker names the worker; no other one has the name
     * @return empty if there is nothing to do now
     * @throws IOException if the scheduler cannot be asked, or cannot give out jobs now
     */
    Optional<BlockJob> next(String worker) throws IOException;

    /** Whether an idle worker should ask now rather than wait; answers without blocking. */
    default boolean hasUrgentWork() {
        return false;
    }

    /**
     * Whether a job is worth going on with. Asking shows that its worker lives.
     *
     * @throws IOException if the scheduler cannot be asked; it may still want the job
     */
    boolean isWanted(UUID job) throws IOException;

    /**
     * Ends a job. May be called again if it is not known whether the scheduler has heard it.
     *
     * @return false if the scheduler has given up the job in the meantime: what was written is of
     *     no use then
     * @throws IOException if the scheduler cannot be told, or cannot note it, now
     */
    boolean report(UUID job, BlockJobResult result) throws IOException;
}
