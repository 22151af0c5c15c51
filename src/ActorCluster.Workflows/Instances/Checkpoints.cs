using ActorCluster.Grains;

namespace ActorCluster.Workflows;

/// <summary>The last checkpoint of each step that has not completed. They are not entries, so they do not lengthen the history.</summary>
/// <param name="grain">The instance.</param>
/// <param name="rows">The checkpoints, by the position at which their steps were scheduled.</param>
sealed class Checkpoints(WorkflowGrain grain, DurableDictionary<long, Checkpoint> rows)
{
    InstanceState State => grain.State;

    public Checkpoint? Of(int scheduled) => State.Checkpoints > 0 && rows.TryGetValue(scheduled, out var found) ? found.Clone() : null;

    public void Set(int scheduled, string value)
    {
        rows[scheduled] = new Checkpoint { Value = value, TimeMs = grain.NowMs };
        State.Checkpoints = rows.Count;
    }

    public void Remove(int scheduled)
    {
        if (State.Checkpoints > 0 && rows.Remove(scheduled)) State.Checkpoints--;
    }

    public void Clear()
    {
        if (State.Checkpoints > 0) rows.Clear();
        State.Checkpoints = 0;
    }
}
