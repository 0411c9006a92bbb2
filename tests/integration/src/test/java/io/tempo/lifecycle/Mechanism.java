package io.tempo.lifecycle;

import java.util.List;

/** A part of the product, or a meeting of events, that a scenario can reach. */
enum Mechanism {
    // The bucket shows these.
    EXPIRED_BLOCKS,
    GROUPS_WITH_SUMS,
    MERGED_BLOCKS,
    MERGES_WITHIN_HASH_RANGES,
    REMOVED_DUPLICATES,
    DROPPED_TRACES,
    VALUES_IN_BLOCK_INDEXES,
    VALUES_IN_DAY_FILES,

    // Responses show these.
    SAMPLED_CHARTS,
    PARTIAL_RESULTS,
    FINISHED_REDACTIONS,
    COUNTED_ERRORS,
    REFUSED_REQUESTS,
    REFUSED_BY_THE_ONLY_STALLED_LOG,
    SPAN_AT_END_OF_RANGE,
    LOOKUP_OF_RECORD_WITHOUT_SPAN,

    // Events note these.
    PIN_AFTER_RETENTION,
    REDACTION_WITHIN_A_PINNING,
    ABANDONED_PIN,
    RENEWED_PIN,
    REDACTION_BESIDE_DAMAGE,
    CONCURRENT_PINS,
    RETRY_AFTER_RESTART,
    RETRY_STORED_TWICE,
    RETRY_AFTER_REDACTION,
    RETRY_OF_REDACTED_SPANS,
    SENT_AGAIN_AFTER_DELETION,
    KILLED_AFTER_DELETION,
    RESTART_WITH_BACKLOG,
    BACKLOG_WITH_WRONG_CLOCK,
    REDACTION_AFTER_CLOCK_WAS_SET_BACK,
    BLOCK_LOST_DURING_REDACTION,
    LONG_PAUSE_DURING_REDACTION,
    TRUNCATED_EARLIER_BLOCKS,
    REDACTED_LOG_RECORDS,
    CRASH_IN_LONG_TICK,
    UNDELETABLE_BLOCK,
    EXPIRY_WHILE_CLOCK_IS_AHEAD,
    BLOCK_BUILDER_OVERTAKEN,
    BLOCK_BUILDER_WITH_WRONG_CLOCK,

    // The servers' log shows these.
    DELAYED_DELETION("Nothing of it is deleted for"),
    RESTORED_BLOCKS("retention keeps them again"),
    LOST_BLOCK_NOTICED("will be live again"),
    WITHDRAWN_BLOCK("withdrawing block"),
    RECEIVER_OVERTAKEN("resuming at the oldest retained record"),
    LOG_FOLDER_RECREATED("was deleted, and has been created again"),
    STORE_MISSED("is not the store that this server has used"),
    WAIT_FOR_LIVE_STORE("has not deleted its copies"),
    SPOOLED_SECTION("goes through a temporary file"),
    RESUMED_AT_TRUNCATION("where the log was truncated"),
    RESUMED_WITHOUT_EPOCH("No leader epoch tells"),
    LOG_TAKEOVER("taking over the log of");

    /** Empty if no line of the log shows this mechanism. */
    private final String logText;

    Mechanism() {
        this("");
    }

    Mechanism(String logText) {
        this.logText = logText;
    }

    boolean isIn(List<String> log) {
        return !logText.isEmpty() && log.stream().anyMatch(line -> line.contains(logText));
    }
}
