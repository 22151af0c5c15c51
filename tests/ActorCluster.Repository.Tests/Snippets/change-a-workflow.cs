// The context of the snippets in docs/guides/change-a-workflow.md. Each comment stands for the snippet that contains its text.
using System.IO;
using ActorCluster;
using Before;

public sealed record MoneyArrived;

public interface IPayments
{
    Task ScreenAsync(string order);

    Task RefundAsync(string order, string idempotencyKey);

    Task<bool> HasArrivedAsync(string order);
}

public sealed class FakePayments : IPayments
{
    public Task ScreenAsync(string order) => Task.CompletedTask;

    public Task RefundAsync(string order, string idempotencyKey) => Task.CompletedTask;

    public Task<bool> HasArrivedAsync(string order) => Task.FromResult(true);
}

namespace Before
{
    /*record Approval*/

    static class Patches
    {
        static async Task RunAsync(WorkflowContext flow, IPayments payments, string order)
        {
            /*fraud-check*/
            /*bank-callback*/
        }
    }
}

namespace After
{
    /*class RefundV1*/

    public sealed class ReplayTests
    {
        /*WorkflowReplay.Verify*/
    }
}
