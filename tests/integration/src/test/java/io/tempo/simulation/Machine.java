package io.tempo.simulation;

import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;

/** What outlives a process: its host name, its disk and its wall clock. */
public final class Machine {

    private final String name;
    private final Disk disk;
    private final Clock clock;
    private volatile Duration clockError = Duration.ZERO;

    Machine(String name, Path disk, InstantSource trueTime) {
        this.name = name;
        InstantSource shown = () -> trueTime.instant().plus(clockError);
        this.clock = shown.withZone(ZoneOffset.UTC);
        this.disk = new Disk(disk, clock);
    }

    public String name() {
        return name;
    }

    public Disk disk() {
        return disk;
    }

    Clock clock() {
        return clock;
    }

    /** How far the wall clock is ahead of the true time; negative if it is behind. */
    public Duration clockError() {
        return clockError;
    }

    /** Sets the wall clock ahead of the true time, or behind it for a negative error. */
    public void setClockError(Duration error) {
        disk.stampNewFiles();
        clockError = error;
    }
}
