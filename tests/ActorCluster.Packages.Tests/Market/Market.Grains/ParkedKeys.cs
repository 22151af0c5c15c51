using Market.Workflows;

namespace Market.Grains;

public sealed class MeterState
{
    public bool AllowsNegative { get; set; }

    public List<(int Value, uint Generation)> Seen { get; } = [];
}

public sealed class MeterGrain : Grain<MeterState>, IMeter
{
    public MeterGrain()
    {
        foreach (var topic in Channels.Readings.Values)
        {
            OnEvents<Reading>(topic, events =>
            {
                State.Seen.AddRange(events.Select(e => (e.Value.Value, e.Generation)));
                if (!State.AllowsNegative && events.Any(e => e.Value.Value < 0)) throw new InvalidOperationException("The reading is negative.");
            });
        }
    }

    public Task AllowNegative() => Task.FromResult(State.AllowsNegative = true);

    public Task<(int Value, uint Generation)[]> Seen() => Task.FromResult(State.Seen.ToArray());
}
