// llhttp, the HTTP parser of Node.js. Debian 12 has it as sources that a program builds into itself
// (node-llhttp), later ones as a library (libllhttp-dev).
#pragma once

#if __has_include("/usr/share/include/llhttp/llhttp.h")
#include "/usr/share/include/llhttp/llhttp.h"
#else
#include_next <llhttp.h>
#endif
