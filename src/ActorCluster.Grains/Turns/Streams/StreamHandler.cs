using System.Reflection;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using static ActorCluster.Protocol.Grains.StreamStep.Types;

namespace ActorCluster.Grains.Turns;

/// <summary>Handles the steps of a method that returns a stream. They all have the method's key, so filters and rights apply to each.</summary>
sealed class StreamHandler<TInterface, TMessage, TItem>(
    GrainStreamMethod<TMessage, TItem> method,
    ArgumentCodec<TMessage> codec,
    Func<TInterface, TMessage, CancellationToken, IAsyncEnumerable<TItem>> call)
{
    const int MaxIdLength = 64;

    public GrainHandler Create(MethodTraits traits, MethodInfo[] declarations, MethodInfo? implementation)
    {
        var wait = new GrainHandler(method.Step.Name, Read, static reply => new(StreamBatch.Descriptor.FullName, ((IMessage)reply).ToByteString()))
        {
            RunAsync = RunAsync,
            IsReadOnly = true,
            IsLongPoll = true,
            Declarations = declarations,
            Implementation = implementation,
            Shape = new MethodShape(typeof(TMessage), typeof(TItem), codec) { IsStream = true },
        };
        return wait with
        {
            IsReadOnly = method.Step.IsReadOnly,
            IsLongPoll = false,
            Traits = traits,
            Select = request => ((Request)request).Step.Operation == Operation.Wait ? wait : null,
        };
    }

    Request Read(ByteString bytes)
    {
        var step = StreamCall.Read(bytes);
        if (step.Id.Length is 0 or > MaxIdLength) throw new InvalidDataException($"id has {step.Id.Length} characters; expected 1 to {MaxIdLength}");
        if (!Enum.IsDefined(step.Operation)) throw new InvalidDataException($"operation {step.Operation} is unknown");
        return new(step, codec.Read(step.Arguments).Message);
    }

    async ValueTask<object?> RunAsync(object request, CancellationToken deadline)
    {
        var (step, arguments) = (Request)request;
        var turn = Turn.Required;
        var table = StreamTable.Of(turn.Grain);
        var stream = table.Find(step.Id) ?? (step is { Operation: Operation.Pull, Batch: 0 } ? Open(table, turn, step, arguments) : null);
        if (stream?.Matches(method.Step.Name, step) != true) return OpenStream.Lost("its activation has ended or its consumer was idle for too long");
        if (step.Operation == Operation.Pull) return await stream.PullAsync(turn, step.Batch);
        if (step.Operation == Operation.Wait) return await stream.WaitAsync(turn);
        if (step.Operation == Operation.Close) await stream.CloseAsync(turn);
        else await stream.SweepAsync(turn);
        return new StreamBatch();
    }

    OpenStream Open(StreamTable table, Turn turn, StreamStep step, TMessage arguments)
    {
        var iterator = GrainIterator.Of(
            ct => call((TInterface)(object)table.Grain, arguments, ct), method.Item.Write, table.Grain.Methods.UsesScheduler);
        var stream = new OpenStream(table, method.Step.Name, step, $"{table.Grain.Epoch}/{turn.Number}", iterator) { IsForReader = turn.IsForReader };
        table.Add(stream);
        return stream;
    }

    sealed record Request(StreamStep Step, TMessage Arguments) : IBox
    {
        object? IBox.Content => Arguments;
    }
}
