using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Sdk;

namespace Market.Checks;

/// <summary>The check of one feature. Each derived class has a file of its name in Features, and its summary names its guide.</summary>
public abstract class Check
{
    /// <summary>The timeout of a request or a wait, which is long enough for a busy machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>The shortest time after which a caller abandons an attempt: a node's second, less the resolution of its timer.</summary>
    static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(0.95);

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
        var started = Stopwatch.GetTimestamp();
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(call);

        // A rejection that follows an attempt without a response has an unknown outcome (G6). Only a call that took so long can have had one.
        var wasRetried = failure.Message.EndsWith("an earlier attempt may have been executed", StringComparison.Ordinal);
        if (wasRetried && Stopwatch.GetElapsedTime(started) >= AttemptTimeout) outcome = OutcomeKind.Unknown;
        Assert.True((error, outcome) == (failure.Error, failure.Outcome), $"Expected {error} and {outcome}, but got {failure}");
        return failure;
    }
}
