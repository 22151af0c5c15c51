using System.Numerics;
using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Sql.Tests.Fixture;

public interface IBasket : IGrain
{
    Task Add(string sku, decimal price);

    Task Remove(string sku);

    Task Empty();

    Task Delete();
}

public sealed class BasketState
{
    public decimal Total { get; set; }
}

public sealed class BasketGrain : Grain<BasketState>, IBasket
{
    DurableDictionary<string, decimal> Lines => GetDictionary<string, decimal>("lines");

    DurableQueue<string> Recent => GetQueue<string>("recent");

    public Task Add(string sku, decimal price)
    {
        State.Total += price;
        Lines[sku] = price;
        Recent.Enqueue(sku);
        if (Recent.Count > 2) Recent.Dequeue();
        return Task.CompletedTask;
    }

    public Task Remove(string sku) => Task.FromResult(Lines.Remove(sku));

    public Task Empty()
    {
        Lines.Clear();
        return Task.CompletedTask;
    }

    public Task Delete()
    {
        DeleteState();
        return Task.CompletedTask;
    }
}

public interface IRace : IGrain
{
    Task Finish(int hours);
}

public sealed class RaceState
{
    public TimeSpan Took { get; set; }

    public BigInteger Prize { get; set; }

    public DateTime Ended { get; set; }
}

public sealed class RaceGrain : Grain<RaceState>, IRace
{
    public Task Finish(int hours)
    {
        (State.Took, State.Prize, State.Ended) = (TimeSpan.FromHours(hours), hours, new DateTime(2026, 3, 1).AddHours(hours));
        GetDictionary<int, int>("laps")[hours] = hours;
        return Task.CompletedTask;
    }
}

public interface ILedger : IGrain
{
    Task Deposit(long cents);
}

public sealed record Deposited(long Cents);

public sealed record Ledger
{
    public long Cents { get; init; }
}

public sealed class LedgerGrain : EventSourcedGrain<Ledger, Deposited>, ILedger
{
    public Task Deposit(long cents)
    {
        Raise(new Deposited(cents));
        return Task.CompletedTask;
    }

    protected override Ledger Apply(Ledger state, Deposited raised) => new() { Cents = state.Cents + raised.Cents };
}

public interface IPatientFile : IGrain
{
    Task Admit(Patient patient);
}

public sealed class PatientFileGrain : ReplicatedGrain<Patient>, IPatientFile
{
    public Task Admit(Patient patient)
    {
        State.MergeFrom(patient);
        GetDictionary<int, Visit>("visits")[-7] = patient.Visits["first"];
        return Task.CompletedTask;
    }
}

public interface IChart : IGrain
{
    Task Record(Visit visit);
}

public sealed class ChartGrain : EventSourcedGrain<Patient>, IChart
{
    public ChartGrain() => Apply<Visit>((patient, visit) => patient.Name = visit.Doctor);

    public Task Record(Visit visit)
    {
        Raise(visit);
        return Task.CompletedTask;
    }
}

[Workflow("label")]
public sealed class LabelWorkflow : Workflow<string, string>
{
    public override Task<string> RunAsync(WorkflowContext flow, string input) => flow.Step("print", _ => Task.FromResult(input));
}
