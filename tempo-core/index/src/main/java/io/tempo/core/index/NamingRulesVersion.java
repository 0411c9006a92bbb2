package io.tempo.core.index;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexWriter;

import java.io.IOException;
import java.util.List;

/**
 * The version of the rules by which an index names, classifies and weights spans. A file stores it
 * as a marker part.
 *
 * <p>A file without the current marker is rebuilt. Until then, queries ignore the parts that the
 * rules compute, and still use the others for lookups.
 */
final class NamingRulesVersion {

    /** Each file that follows the current rules has this part, with one empty page. */
    private static final String MARKER = "naming-rules.4";

    /** The marker of the previous rules. Release 0.13 would keep rebuilding a file without it. */
    private static final String PREVIOUS_MARKER = "naming-rules.3";

    /** Name prefixes of the parts with facts, rollups and flat tables. */
    private static final List<String> COMPUTED =
            List.of(
                    "rows.",
                    "error-rows.",
                    "row-sums.",
                    "route-series.",
                    "summed-",
                    "rollup.",
                    "flat.");

    private NamingRulesVersion() {}

    /** Marks a file as one that follows the current rules. */
    static void mark(IndexWriter writer) throws IOException {
        writer.pageBeyondLimit(PREVIOUS_MARKER, new byte[0]);
        writer.pageBeyondLimit(MARKER, new byte[0]);
    }

    /** Hides the computed parts of a file that was written with earlier rules. */
    static IndexFile withoutOutdatedParts(IndexFile file) {
        return file.pageCount(MARKER) > 0 ? file : file.outdated(COMPUTED);
    }
}
