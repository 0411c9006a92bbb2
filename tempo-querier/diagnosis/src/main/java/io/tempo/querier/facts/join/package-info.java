/** Joins the facts of split traces, and combines the error analyses of their fragments. */
package io.tempo.querier.facts.join;
