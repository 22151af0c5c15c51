using System.Runtime.CompilerServices;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;
using static ActorCluster.Protocol.Grains.StreamBatch.Types;
using static ActorCluster.Protocol.Grains.StreamStep.Types;

namespace ActorCluster;

/// <summary>Describes a grain method that returns a stream, and reads such streams through ordinary grain calls.</summary>
/// <param name="name">The wire name.</param>
/// <param name="message">The format of the method's arguments.</param>
/// <param name="item">The format of an item.</param>
/// <param name="isReadOnly">Whether the method never changes the state, in any implementation.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrainStreamMethod<TMessage, TItem>(string name, GrainFormat<TMessage> message, GrainFormat<TItem> item, bool isReadOnly)
{
    internal GrainMethod<StreamCall, StreamBatch> Step { get; private init; } =
        new(name, StreamCall.Format with { Contract = message.Contract }, GrainFormat.Protobuf<StreamBatch>(), isReadOnly)
        {
            Declared = message.Method,
        };

    internal GrainFormat<TItem> Item => item;

    /// <inheritdoc cref="GrainMethod{TMessage, TReply}.Through"/>
    public GrainStreamMethod<TMessage, TItem> Through(Type declaring) =>
        new(Step.Name, message, item, Step.IsReadOnly) { Step = Step.Through(declaring) };

    /// <summary>Returns the stream of a grain. Each enumeration calls the method again, with the arguments as they are now.</summary>
    public IAsyncEnumerable<TItem> Read(IGrainCaller caller, string kind, string identity, TMessage arguments, CancellationToken ct = default) =>
        ReadAsync(caller, kind, identity, arguments, message.Write(arguments), ct);

    // The awaits keep the consumer's context, because the calls of a grain or a simulation must start there.
    async IAsyncEnumerable<TItem> ReadAsync(
        IGrainCaller caller, string kind, string identity, TMessage arguments, ByteString bytes, [EnumeratorCancellation] CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var step = new StreamStep { Arguments = bytes };
        var call = new StreamCall(step, arguments);
        var needsClose = true;
        try
        {
            for (var status = Status.Ready; status != Status.Ended;)
            {
                while (status == Status.Waiting) status = (await CallAsync(Operation.Wait, ct)).Status;
                var batch = await CallAsync(Operation.Pull, ct);
                // The grain keeps nothing of a stream that fits in one batch.
                needsClose = step.Batch++ > 0 || batch.Status != Status.Ended;
                (status, step.Instance) = (batch.Status, batch.Instance);
                foreach (var next in batch.Items)
                {
                    ct.ThrowIfCancellationRequested();
                    yield return ReferenceCodec.ReadReply(item, next, caller);
                }
            }
        }
        finally
        {
            // A failure must not replace the consumer's result. The grain closes the stream anyway when it has been idle for long enough.
            if (needsClose)
                await ((Task)CallAsync(Operation.Close, CancellationToken.None))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        async Task<StreamBatch> CallAsync(Operation operation, CancellationToken token)
        {
            token.ThrowIfCancellationRequested();
            step.Operation = operation;
            try
            {
                var batch = await caller.CallAsync(Step, kind, identity, call, token);
                return batch.Status != Status.Lost ? batch : throw new GrainStreamLostException(
                    $"The stream {Step.Name} of {kind}/{identity} was lost, because {batch.Reason}. Call the method again to continue.");
            }
            catch (RequestFailedException e) when (token.IsCancellationRequested)
            {
                throw new OperationCanceledException("The stream was canceled.", e, token);
            }
        }
    }
}
