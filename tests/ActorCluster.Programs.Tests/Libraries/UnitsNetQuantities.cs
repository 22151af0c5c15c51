using UnitsNet;

namespace Programs.Libraries;

public interface ITruck : IGrain
{
    Task<Mass> Load(Mass[] parcels);
}

public sealed class TruckState
{
    public List<Mass> Parcels { get; set; } = [];
}

public sealed class TruckGrain : Grain<TruckState>, ITruck
{
    public Task<Mass> Load(Mass[] parcels)
    {
        State.Parcels.AddRange(parcels);
        return Task.FromResult(State.Parcels.Aggregate(Mass.Zero, (sum, parcel) => sum + parcel));
    }
}

sealed class UnitsNetQuantities : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var truck = run.Grain<ITruck>();
        if (!run.IsRestarted) await truck.Load([.. run.Items.Take(run.Scale).Select(_ => Mass.FromGrams(1000))]);
        foreach (var n in run.CallNumbers) Assert.Equal(run.Scale + n, (await truck.Load([Mass.FromKilograms(1)])).Kilograms, precision: 6);
    }
}
