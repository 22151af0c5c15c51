// The context of the snippet in docs/guides/monitoring.md. The comment below stands for the snippet that contains its text.
static class Startup
{
    static void Configure(IServiceCollection services)
    {
        /*AddOpenTelemetry*/
    }
}
