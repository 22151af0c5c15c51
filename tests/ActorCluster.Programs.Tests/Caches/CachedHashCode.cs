namespace Programs.Caches;

public interface ITimetable : IGrain
{
    Task<int> Serve(Leg[] legs);
}

public sealed class Leg(string from, string to) : IEquatable<Leg>
{
    readonly int _hash = HashCode.Combine(from, to);

    public string From { get; } = from;
    public string To { get; } = to;

    public bool Equals(Leg? other) => From == other?.From && To == other.To;

    public override bool Equals(object? obj) => Equals(obj as Leg);

    public override int GetHashCode() => _hash;
}

public sealed class TimetableState
{
    public HashSet<Leg> Legs { get; set; } = [];
}

public sealed class TimetableGrain : Grain<TimetableState>, ITimetable
{
    public Task<int> Serve(Leg[] legs)
    {
        State.Legs.UnionWith(legs);
        return Task.FromResult(State.Legs.Count);
    }
}

sealed class CachedHashCode : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var timetable = run.Grain<ITimetable>();
        if (!run.IsRestarted) await timetable.Serve([.. run.Items.Select(i => new Leg("Oslo", $"stop{i}"))]);
        foreach (var n in run.CallNumbers) Assert.Equal(run.Size + n, await timetable.Serve([new("Oslo", "stop3"), new("Bergen", $"stop{n}")]));
    }
}
