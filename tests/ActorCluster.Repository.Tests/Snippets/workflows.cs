// The context of the snippets in docs/guides/workflows.md. Each comment stands for the snippet that contains its text.
using System.Net.Http;
using ActorCluster;
using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

/*record Purchase*/

/*record GetLines*/

/*class ContactExport*/

public interface ICards
{
    Task ChargeAsync(long cents, string idempotencyKey, CancellationToken ct);
}

public sealed class FakeCards : ICards
{
    public Task ChargeAsync(long cents, string idempotencyKey, CancellationToken ct) => Task.CompletedTask;
}

public interface IQuotes
{
    Task<long> GetAsync(string supplier);
}

public interface IMail
{
    Task RemindAsync();
}

public interface IStorage
{
    Task UploadAsync(int part, CancellationToken ct);
}

public sealed class Invoices
{
    public Task SaveAsync(Purchase purchase, CancellationToken ct) => Task.CompletedTask;
}

public interface IShelf : IGrain
{
    Task Take(int count);

    Task Return(int count);
}

public sealed class ShelfGrain : Grain<List<int>>, IShelf
{
    public Task Take(int count) => Task.CompletedTask;

    public Task Return(int count) => Task.CompletedTask;
}

static class Callers
{
    static async Task RunAsync(IGrainCaller grains, CancellationToken ct)
    {
        /*run.SignalAsync*/
        /*var basket*/
        /*FindWorkflows*/
    }

    static async Task SaveAsync(WorkflowContext flow, Purchase purchase)
    {
        /*step.Services*/
    }

    static async Task QuoteAsync(WorkflowContext flow, IQuotes quotes, string[] suppliers)
    {
        /*long[] prices*/
        /*var deadline*/
    }

    static async Task UploadAsync(WorkflowContext flow, IStorage storage, int parts)
    {
        /*GetCheckpointAsync*/
    }

    static async Task MailAsync(WorkflowContext flow, IMail mail, string tenantId)
    {
        /*var limited*/
    }

    static async Task<string> RaceAsync(WorkflowContext flow, IMail mail)
    {
        /*var approval*/
    }

    static void Configure(IServiceCollection services)
    {
        /*RetentionByWorkflow*/
    }

    static async Task TestAsync()
    {
        /*GrainTest.OfKinds*/
    }
}
