// The context of the snippets in docs/guides/queries.md. Each comment stands for the snippet that contains its text.

/*class Order*/

static class Reports
{
    static async Task PrintAsync(IGrainCaller grains, DateTimeOffset now)
    {
        /*WithPrefix*/
        /*var overdue*/
        /*ToPageAsync*/
        /*ChangedSince*/
    }
}
