namespace Programs.Scenarios;

public interface ITicket : IGrain
{
    Task<string> Price();
}

public interface ISeasonTicket : ITicket
{
    new Task<string> Price();
}

public sealed class SeasonTicketGrain : Grain<Tally>, ISeasonTicket
{
    public Task<string> Price() => Task.FromResult("season price");

    Task<string> ITicket.Price() => Task.FromResult("single price");
}

sealed class HiddenMethod : SimulatedScenario
{
    protected override GrainKinds Register(GrainKinds kinds, TimeProvider time) => kinds.Add<SeasonTicketGrain>("seasonticket");

    protected override Task<string> RunAsync() => ((ITicket)Client.GetGrain<ISeasonTicket>("a")).Price();
}
