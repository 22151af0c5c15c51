// The context of the snippets in docs/reference/warnings.md. Each comment stands for the snippet that contains its text.
/*class OverdueOrders*/

static class Startup
{
    static void Configure(IServiceCollection services)
    {
        /*AddSingleton<INodeWarning>*/
    }
}
