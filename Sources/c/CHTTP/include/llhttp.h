// llhttp, the HTTP parser of Node.js. Debian 12 ships it as sources to compile in (node-llhttp),
// and later releases as a library (libllhttp-dev).
#pragma once

#if __has_include("/usr/share/include/llhttp/llhttp.h")
#include "/usr/share/include/llhttp/llhttp.h"
#else
#include_next <llhttp.h>
#endif
