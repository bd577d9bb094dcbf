// Lines end with CR and LF, and with nothing else. Later versions know no other way.
#define LLHTTP_STRICT_MODE 1
