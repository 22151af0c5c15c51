using ActorCluster.Serialization;

namespace ActorCluster.Rehearsals;

/// <summary>Describes what is wrong with a stored value by the names in the code, and never by the data.</summary>
static class Causes
{
    /// <summary>Returns an exception's type, member and line of application code. Its message may quote the value, so that is left out.</summary>
    public static string Of(Exception error)
    {
        var chain = new List<Exception>();
        for (var inner = error; inner is not null; inner = inner.InnerException) chain.Insert(0, inner);
        var member = chain.Select(FailureLocation.Of).LastOrDefault(location => location is not null);
        return TypeNames.Display(chain[0].GetType())
            + (member is null ? "" : $" at {member}")
            + (ApplicationFrames.FirstIn(chain) is var (file, line) ? $" in {file}, line {line}" : "");
    }
}
