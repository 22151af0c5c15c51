// clang --target=wasm32 -O2 -nostdlib -Wl,--no-entry -o echo.wasm echo.c
#define HEAD "200 OK\ncontent-type: application/json\n\n"

static char memory_of_request[64 << 10];
static char answer[sizeof HEAD + sizeof memory_of_request] = HEAD;

__attribute__((export_name("alloc"))) char *alloc(unsigned length)
{
    if (length > sizeof memory_of_request) __builtin_trap();
    return memory_of_request;
}

__attribute__((export_name("handle"))) unsigned long long handle(const char *request, unsigned length)
{
    char *body = answer + sizeof HEAD - 1;
    for (unsigned i = 0; i < length; i++) body[i] = request[i];
    return (unsigned long long)(unsigned long)answer << 32 | (sizeof HEAD - 1 + length);
}
