// The code of the first paint. Each module that is loaded lazily imports this one. Otherwise esbuild makes a chunk for
// each combination of lazy modules that share some of this code, and the first paint needs dozens of files.

import './trace/file';
import './trace/request';
import './views/page/Page';
