namespace Market.Contracts;

[AttributeUsage(AttributeTargets.Method)]
public sealed class MembersOnlyAttribute : Attribute;

public interface IClub : IGrain
{
    [MembersOnly]
    Task<string> Enter(string name);

    /// <summary>Enters another club, as a grain.</summary>
    Task<string> Forward(string club);

    /// <summary>Returns the calls that the grain's own filter has seen.</summary>
    [ReadOnly]
    Task<string[]> Calls();
}

/// <summary>Passes the header that the club's filter requires.</summary>
public sealed class ShowPass : IOutgoingGrainFilter
{
    public bool Covers(string kind) => kind == "club";

    public Task InvokeAsync(OutgoingGrainCall call, Func<Task> next)
    {
        if (RequestContext.Get("tenant") is { } tenant) call.Headers["pass"] = $"pass of {tenant}";
        return next();
    }
}
