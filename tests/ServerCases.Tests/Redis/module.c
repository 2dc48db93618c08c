/* A Redis module that has only a name. */
int RedisModule_OnLoad(int (**api)(const char *, void *)) {
    void (*describe)(void *, const char *, int, int);
    api[0]("RedisModule_SetModuleAttribs", &describe);
    describe(api, NAME, 1, 1);
    return 0;
}
