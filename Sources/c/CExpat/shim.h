// Expat, the XML parser for Omaha's messages.
#include <expat.h>
