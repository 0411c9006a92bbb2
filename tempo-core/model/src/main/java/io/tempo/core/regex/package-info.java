/** Regular expressions that users write, in queries and in the configuration. */
package io.tempo.core.regex;
