using ActorCluster.Raft;

namespace ActorCluster.Workflows.Tests.Patterns;

/// <summary>A way in which people write workflow code. The patterns from <see cref="HashedLoop"/> on can be mistakes.</summary>
public enum Pattern
{
    OrderedLoop,
    ReturnedValue,
    DiscardedChange,
    LostRace,
    FanOut,
    Patch,
    Sleep,
    HashedLoop,
    IgnoredChange,
}

/// <summary>A part of a generated workflow.</summary>
/// <param name="Pattern">What it does.</param>
/// <param name="Name">Its unique name.</param>
/// <param name="Variant">Selects its collection or the class of its object.</param>
/// <param name="IsParallel">Whether a loop begins all its steps before it awaits one.</param>
public sealed record Part(Pattern Pattern, string Name, int Variant, bool IsParallel)
{
    public const int Variants = 7;

    public static readonly string[] People = ["ann", "bob", "cy", "di", "ed", "flo", "gus", "hal"];

    public bool MayPause => Pattern >= Pattern.HashedLoop;

    /// <summary>Every other program has one mistake, which is its last part or the one before.</summary>
    public static Part[] Generate(ulong seed)
    {
        var random = new Xoshiro256(seed);
        var patterns = Enumerable.Range(0, 4).Select(_ => (Pattern)random.Next((int)Pattern.HashedLoop)).ToArray();
        if (seed % 2 == 0) patterns[^(1 + random.Next(2))] = Pattern.HashedLoop + random.Next(2);
        return [.. patterns.Select((pattern, index) => new Part(pattern, $"part{index}", random.Next(Variants), random.Next(2) == 0))];
    }

    /// <summary>Returns the only result with which the part may complete.</summary>
    public string Predict() => Pattern switch
    {
        Pattern.OrderedLoop or Pattern.HashedLoop or Pattern.FanOut => string.Join(' ', People.Select(person => $"{person}={person}")),
        Pattern.ReturnedValue or Pattern.IgnoredChange => "4711",
        Pattern.DiscardedChange => "0",
        _ => Name,
    };
}
