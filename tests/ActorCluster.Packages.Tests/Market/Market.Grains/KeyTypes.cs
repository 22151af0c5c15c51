namespace Market.Grains;

/// <summary>A base class that reads its key, although it implements no grain interface.</summary>
public abstract class EntityGrain : InMemoryGrain
{
    public Task<Guid> Key() => Task.FromResult(this.GetPrimaryKey());
}

public sealed class DeviceGrain : EntityGrain, IDevice;

public sealed class FloorGrain : InMemoryGrain, IFloor
{
    public Task<long> Key() => Task.FromResult(this.GetPrimaryKeyLong());
}

public sealed class SensorGrain : InMemoryGrain, ISensor
{
    public Task<(Guid, string?)> Key() => Task.FromResult((this.GetPrimaryKey(out var extension), extension));
}

public sealed class AisleGrain : InMemoryGrain, IAisle
{
    public Task<(long, string?)> Key() => Task.FromResult((this.GetPrimaryKeyLong(out var extension), extension));
}

public sealed class StreetGrain : InMemoryGrain, IStreet
{
    public Task<string> Key() => Task.FromResult(this.GetPrimaryKeyString());
}
