using System.Collections.Immutable;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>Records which steps begin before which others in every schedule.</summary>
sealed class Causality
{
    readonly Dictionary<int, ImmutableHashSet<int>> _pasts = [];
    ImmutableHashSet<int> _current = [];

    public void Begin(Step step)
    {
        _pasts[step.Id] = _current;
        ContinueAfter(step);
    }

    public void ContinueAfter(Step step) => _current = _pasts[step.Id].Add(step.Id);

    /// <summary>Runs all branches as concurrent ones, and returns whether all of them succeeded.</summary>
    public bool Fork(Step[] branches, Func<Step, bool> run)
    {
        var start = _current;
        var joined = start;
        var succeeded = true;
        foreach (var branch in branches)
        {
            _current = start;
            succeeded &= run(branch);
            joined = joined.Union(_current);
        }

        _current = joined;
        return succeeded;
    }

    public bool Precedes(int first, int second) => _pasts[second].Contains(first);

    public bool AreConcurrent(int one, int other) => one != other && !Precedes(one, other) && !Precedes(other, one);
}
