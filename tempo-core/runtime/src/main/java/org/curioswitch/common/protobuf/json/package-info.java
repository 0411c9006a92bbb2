/**
 * A replacement for the parts of {@code protobuf-jackson} that Armeria needs; the library would
 * slow down each start.
 */
package org.curioswitch.common.protobuf.json;
