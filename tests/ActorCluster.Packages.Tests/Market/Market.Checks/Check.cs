using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Sdk;

namespace Market.Checks;

/// <summary>The check of one feature. Each derived class has a file of its name in Features, and its summary names its guide.</summary>
public abstract class Check
{
    /// <summary>The timeout of a request or a wait, which is long enough for a busy machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    protected static readonly string[] Nodes = ["n1", "n2", "n3"];

    /// <summary>Gets the number of concurrent runs. With a dozen identities, a node's calls reach grains on the other nodes.</summary>
    public virtual int Runs => 12;

    public Caller Caller { get; set; } = null!;

    protected IGrainCaller Grains => Caller.Services.GetRequiredService<IGrainCaller>();

    /// <summary>Runs the check with an identity that no other run, check or caller uses, even as a prefix.</summary>
    public abstract Task RunAsync(string id, CancellationToken ct);

    /// <summary>Retries an assertion until it holds, and throws its last failure after the timeout.</summary>
    protected static async Task Eventually(Func<Task> assertion)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                await assertion();
                return;
            }
            catch (XunitException) when (waited.Elapsed < Timeout)
            {
                await Task.Delay(200);
            }
        }
    }

    /// <summary>Asserts that a call fails with an error code and an outcome.</summary>
    protected static async Task<RequestFailedException> Fails(ErrorCode error, OutcomeKind outcome, Func<Task> call)
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(call);

        // An attempt that takes a second is retried, and the caller then cannot know that nothing has happened.
        for (var i = 0; i < 5 && outcome == OutcomeKind.NotExecuted && failure.Message.Contains("an earlier attempt", StringComparison.Ordinal); i++)
            failure = await Assert.ThrowsAnyAsync<RequestFailedException>(call);
        Assert.True((error, outcome) == (failure.Error, failure.Outcome), $"Expected {error} and {outcome}, but got {failure}");
        return failure;
    }
}
