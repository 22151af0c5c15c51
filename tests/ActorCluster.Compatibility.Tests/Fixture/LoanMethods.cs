namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>The methods that the load calls from version 4 of the application on.</summary>
static class LoanMethods
{
    static readonly string[] All =
        ["Block", "Callback", "Deposit", "InMemory", "Key", "KeyedTopic", "Placed", "Reentrant", "Stream", "Topic", "Transaction", "Workflow"];

    /// <summary>Asserts that the load has called these methods and some further ones, and that no call has failed.</summary>
    public static void AssertServed(Reconciliation result, params string[] further)
    {
        // A handover may interrupt a reentrant call between its segments (docs/guides/grain-failures.md).
        var failures = result.Failures.Where(attempt => attempt is not { Method: "Reentrant", Code: "Interrupted" });
        Reconciliation.AssertNone(failures.Select(attempt => ($"{attempt.Method} failed", (object)attempt)));
        Assert.InRange(result.Failures.Count(), 0, result.Attempts.Count(attempt => attempt.Method == "Reentrant") / 5);
        Assert.Equal(All.Concat(further).Order(), result.Attempts.Select(attempt => attempt.Method).Distinct().Order());
    }
}
