/** Index files of blocks and of days: their format, and the parts of queries that they answer. */
package io.tempo.core.index;
