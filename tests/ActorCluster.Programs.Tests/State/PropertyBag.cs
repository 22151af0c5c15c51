namespace Programs.State;

public interface IProfile : IGrain
{
    Task Set(Dictionary<string, object> properties);
    Task<Dictionary<string, object>> Visit();
}

public sealed class ProfileState
{
    public Dictionary<string, object> Properties { get; set; } = [];
}

public sealed class ProfileGrain : Grain<ProfileState>, IProfile
{
    public Task Set(Dictionary<string, object> properties) => Task.FromResult(State.Properties = properties);

    public Task<Dictionary<string, object>> Visit()
    {
        State.Properties["visits"] = (int)State.Properties.GetValueOrDefault("visits", 0) + 1;
        return Task.FromResult(State.Properties);
    }
}

sealed class PropertyBag : CorrectProgram
{
    /// <summary>Plain JSON cannot distinguish these types, and the keys look like a serializer's metadata.</summary>
    static readonly Dictionary<string, object> Ambiguous = new()
    {
        ["$id"] = 1L,
        ["$type"] = Guid.AllBitsSet,
        ["~type"] = "2026-03-01T00:00:00Z",
        ["a/b~notes"] = 1.50m,
    };

    public override async Task RunAsync(Run run)
    {
        var profile = run.Grain<IProfile>();
        if (!run.IsRestarted) await profile.Set(new(run.Items.ToDictionary(i => $"key{i}", object (i) => i).Concat(Ambiguous)));
        foreach (var n in run.CallNumbers)
        {
            var properties = await profile.Visit();
            Assert.Equal(n, properties["visits"]);
            Assert.Empty(Ambiguous.Except(properties));
        }
    }
}
