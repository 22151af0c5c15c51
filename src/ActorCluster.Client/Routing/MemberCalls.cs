using System.Text;
using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;

namespace ActorCluster.Client.Routing;

/// <summary>
/// Sends a request to a well-known actor on any node. If a node does not respond, it tries the next one, in rounds, until the deadline.
/// </summary>
sealed class MemberCalls(IRootContext root, MemberDirectory directory, TimeSpan attemptTimeout, TimeProvider time)
{
    static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    public MemberDirectory Directory => directory;

    /// <summary>Returns an instance whose attempts have another timeout.</summary>
    public MemberCalls WithAttemptTimeout(TimeSpan timeout) => new(root, directory, timeout, time);

    /// <summary>Returns an instance that calls only one node.</summary>
    public MemberCalls Only(string address) =>
        new(root, new MemberDirectory(new SeedList([address], time, NullLogger.Instance)), attemptTimeout, time);

    /// <exception cref="NotExecutedException">No node responded before the deadline. The message gives the result for each node.</exception>
    /// <exception cref="OutcomeUnknownException">The request has an effect, and the response to an attempt was lost.</exception>
    public async Task<T> AskAsync<T>(string actor, object message, CancellationToken deadline, Effect effect = Effect.None)
    {
        var mayHaveHappened = false;
        var pause = FirstPause;
        var troubles = new Dictionary<string, string>(StringComparer.Ordinal);
        try
        {
            while (true)
            {
                foreach (var address in directory.Candidates)
                {
                    deadline.ThrowIfCancellationRequested();
                    switch (await AttemptAsync(address, actor, message, deadline))
                    {
                        case T reply:
                            directory.Answered(address);
                            return reply;
                        case AdminFailure { Failure: { } failure }:
                            throw ClusterRequestException.From(PartitionCaller.AsUnknownIfSent(failure, mayHaveHappened));
                        case TimeoutException lost when effect == Effect.Once:
                            throw new OutcomeUnknownException(
                                ErrorCode.DeadlineExceeded, $"{address}: {lost.Message}; the request may have been executed, so it is not retried");
                        case Exception trouble:
                            mayHaveHappened |= effect != Effect.None && trouble is TimeoutException;
                            deadline.ThrowIfCancellationRequested();
                            directory.Failed(address);
                            troubles[address] = trouble.Message;
                            break;
                        case var other:
                            troubles[address] = $"returned {other?.GetType().Name ?? "nothing"} instead of {typeof(T).Name}";
                            break;
                    }
                }

                await directory.LookAgainAsync().WaitAsync(deadline);
                await Task.Delay(pause, time, deadline);
                pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            var late = Failures.NotExecuted(ErrorCode.DeadlineExceeded, Describe(actor, troubles));
            throw ClusterRequestException.From(PartitionCaller.AsUnknownIfSent(late, mayHaveHappened));
        }
    }

    async Task<object?> AttemptAsync(string address, string actor, object message, CancellationToken deadline)
    {
        using var attempt = new CancellationTokenSource(attemptTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(attempt.Token, deadline);
        try
        {
            return await root.RequestAsync<object>(PID.FromAddress(address, actor), message, either.Token);
        }
        catch (DeadLetterException e)
        {
            return e;
        }
        catch (TimeoutException e)
        {
            if (deadline.IsCancellationRequested) return new TimeoutException("no response before the deadline");
            return new TimeoutException(
                e is UnknownOutcomeException ? "connection lost" : $"no response within {attemptTimeout.TotalMilliseconds:0} ms");
        }
    }

    string Describe(string actor, Dictionary<string, string> troubles)
    {
        var text = new StringBuilder($"no node's '{actor}' actor responded in time:");
        foreach (var address in directory.Candidates)
            text.Append(' ').Append(address).Append(": ").Append(troubles.GetValueOrDefault(address, "not tried yet")).Append(';');
        return text.ToString().TrimEnd(';');
    }
}
