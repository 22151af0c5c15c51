namespace Market.Grains;

[GrainJson(typeof(SnakeCaseJson))]
public sealed class ProfileGrain : Grain<Preferences>, IProfile
{
    public Task<Preferences> Swap(Preferences preferences)
    {
        var previous = State;
        State = preferences;
        return Task.FromResult(previous);
    }
}
