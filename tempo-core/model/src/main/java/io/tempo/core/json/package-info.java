/** What all that reads JSON has in common: how is said what is wrong with it. */
package io.tempo.core.json;
