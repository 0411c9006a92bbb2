/** Lets the query engine evaluate conditions on the contents of an index, as it does on spans. */
package io.tempo.core.index.rows;
