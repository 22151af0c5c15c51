using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Model.Data;

interface IDataSteps : IGrain
{
    /// <summary>Runs the steps, and returns the values that they have read.</summary>
    Task<long[]> Run(DataStep[] steps);

    [ReadOnly]
    Task<DataSnapshot> Inspect();
}

/// <summary>Counts the messages that a program sends.</summary>
interface IMessageCounter : IGrain
{
    Task Receive();

    [ReadOnly]
    Task<long> Count();
}

static class DataGrains
{
    public static GrainKinds Register() => new GrainKinds()
        .Add(CounterType.Mutable.Kind(), () => new JsonDataGrain<MutableCounter>(() => new()))
        .Add(CounterType.InitOnly.Kind(), () => new JsonDataGrain<InitOnlyCounter>(() => new(0)))
        .Add(CounterType.Replacing.Kind(), () => new JsonDataGrain<ReplacingCounter>(() => new()))
        .Add(CounterType.Struct.Kind(), () => new JsonDataGrain<StructCounter>(() => new()))
        .Add(CounterType.Private.Kind(), () => new JsonDataGrain<PrivateCounter>(() => new()))
        .Add(CounterType.Constructed.Kind(), () => new JsonDataGrain<ConstructedCounter>(() => new()))
        .Add(CounterType.Polymorphic.Kind(), () => new JsonDataGrain<PolymorphicCounter>(() => new DerivedCounter()))
        .Add(CounterType.Protobuf.Kind(), () => new ProtobufDataGrain())
        .Add("messagecounter", () => new MessageCounterGrain());

    public static string Kind(this CounterType type) => type.ToString().ToLowerInvariant();
}

sealed class JsonDataGrain<TCounter>(Func<TCounter> create) : Grain<CounterState<TCounter>>, IDataSteps where TCounter : class, ICounter
{
    readonly List<TCounter> _many = [];
    readonly Dictionary<int, string?> _laterTurns = [];
    TCounter? _one;

    DataInterpreter<TCounter> Interpreter => new(new(
        new(Kind, Identity), create, () => State.Counters, GetDictionary<int, TCounter>("rows"), GetList<int>("items"), () => Reminders,
        Send, Remind, StartTimer, RunInBackground, () => _one, kept => _one = kept, _many, _laterTurns));

    public Task<long[]> Run(DataStep[] steps) => Task.FromResult(Interpreter.Run(steps));

    public Task<DataSnapshot> Inspect() => Task.FromResult(Interpreter.Inspect());
}

sealed class ProtobufDataGrain : ReplicatedGrain<ProtobufCounters>, IDataSteps
{
    readonly List<ProtobufCounter> _many = [];
    readonly Dictionary<int, string?> _laterTurns = [];
    ProtobufCounter? _one;

    DataInterpreter<ProtobufCounter> Interpreter => new(new(
        new(Kind, Identity), () => new(), () => State.Counters, GetDictionary<int, ProtobufCounter>("rows"), GetList<int>("items"), () => Reminders,
        Send, Remind, StartTimer, RunInBackground, () => _one, kept => _one = kept, _many, _laterTurns));

    public Task<long[]> Run(DataStep[] steps) => Task.FromResult(Interpreter.Run(steps));

    public Task<DataSnapshot> Inspect() => Task.FromResult(Interpreter.Inspect());
}

sealed class MessageCounterGrain : Grain<MutableCounter>, IMessageCounter
{
    public Task Receive()
    {
        State.Value++;
        return Task.CompletedTask;
    }

    public Task<long> Count() => Task.FromResult(State.Value);
}
