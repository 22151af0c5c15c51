using ActorCluster.Grains;

namespace ActorCluster.Testing.Odometers;

public sealed class OdometerState
{
    public int Value { get; set; }
}

public sealed class OdometerGrain : Grain<OdometerState>, IOdometer
{
    public Task<int> Advance() => Task.FromResult(++State.Value);

    public Task<int> Read() => Task.FromResult(State.Value);

    public Task<int> ReadInOrder() => Task.FromResult(State.Value);

    public Task<int> ReadInTurn() => Task.FromResult(Turn.Current is null ? -1 : State.Value);

    public async Task<int> ReadOther(string identity, int calls) =>
        (await Task.WhenAll(Enumerable.Range(0, calls).Select(_ => Grains.Odometer(identity).Read()))).Min();
}
