using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Simulation.Groups;

/// <summary>
/// A simulated client that sends one operation at a time to any node, over the same network as the nodes. With a session, it retries a write until it
/// knows the outcome. Without one, it never retries a write whose outcome is unknown.
/// </summary>
sealed class SimClient
{
    readonly GroupSimulation _simulation;
    readonly int _id;
    readonly Xoshiro256 _random;
    readonly bool _usesSessions;
    readonly SimCallerProofs? _proofs;
    readonly Dictionary<GroupId, (ulong Id, ulong Sequence)> _sessions = [];

    /// <summary>The last known value of each key, which the client uses as the expected value.</summary>
    readonly Dictionary<string, string?> _known = new(StringComparer.Ordinal);
    int _left;
    int _node;
    int _attempt;
    ulong _operation;
    ClientRequest? _request;
    PendingOperation? _pending;

    public SimClient(GroupSimulation simulation, int id, int operations)
    {
        _simulation = simulation;
        _id = id;
        _random = simulation.World.RandomFor($"client{id}");
        _usesSessions = !_random.Chance(simulation.Options.ClientsWithoutSession);
        _proofs = simulation.Options.CallerProofs ? new SimCallerProofs(simulation, id, Receive) : null;
        _left = operations;
        _node = _random.Next(simulation.Options.Nodes);
    }

    public bool IsDone => _left == 0 && _request is null;

    /// <summary>Whether the scanner's latest read has ended.</summary>
    public bool IsScanned => _request is null;

    public override string ToString() => $"client {_id}: {_left} operations left, current request {_request}";

    public void Begin() => _simulation.World.After(_random.Next(200_000), Next);

    /// <summary>Reads a key through a given node, as an operation of its own (the final scan).</summary>
    public void Scan(string key, int node)
    {
        _left++;
        _node = node;
        Invoke(key, OperationKind.Get, null);
    }

    public void Receive(ClientReply reply)
    {
        if (_request is null || reply.Request.Operation != _operation) return;
        if (reply.Condition is not null)
        {
            _proofs!.Verify(reply);
            return;
        }

        if (reply.Outcome == OperationOutcome.Ok)
        {
            if (_request.Kind == OperationKind.CompareAndSet && reply.Result == SimMachine.Refused && _attempt > 1) EndedUnknown();
            else Ended(reply);
            return;
        }

        // Only the rejection of the latest attempt is new information.
        if (reply.Request.Attempt != _attempt) return;
        _node = _random.Next(_simulation.Options.Nodes);
        var canRepeat = _request.Kind == OperationKind.Get || _request.OpensSession || _request.Session != 0;
        if (canRepeat)
        {
            _simulation.World.After(_random.Next(1000, 50_000), Again(_attempt));
            return;
        }

        if (reply.Outcome == OperationOutcome.NotExecuted) _pending!.NotExecuted();
        else _pending!.Unknown();
        _simulation.Coverage.Count(reply.Outcome == OperationOutcome.NotExecuted ? "write ended NotExecuted" : "write ended Unknown");
        Rest();
    }

    void Next()
    {
        if (_left == 0) return;
        var number = _random.Next(_simulation.Options.Keys);
        var counter = _random.Chance(0.35);
        var key = (counter ? "c" : "k") + number.ToString(CultureInfo.InvariantCulture) + Epoch;
        var kind = _random.Next(10) switch
        {
            < 4 => OperationKind.Get,
            9 when !counter => OperationKind.Delete,
            _ => counter ? OperationKind.Add : OperationKind.Put,
        };
        var argument = kind switch
        {
            OperationKind.Put => string.Create(CultureInfo.InvariantCulture, $"{_id}.{_operation}"),
            OperationKind.Add => _random.Next(1, 1000).ToString(CultureInfo.InvariantCulture),
            _ => null,
        };
        if (kind == OperationKind.Put && SimMachine.UsesKeys(key))
            (kind, argument) = (OperationKind.CompareAndSet, RegisterModel.Exchange(_known.GetValueOrDefault(key), argument!));
        // Any node serves any key, including a node that is partitioned and does not know it yet.
        if (_random.Chance(0.4)) _node = _random.Next(_simulation.Options.Nodes);
        Invoke(key, kind, argument);
    }

    /// <summary>
    /// A key suffix that changes periodically in runs with a minimum number of steps, because the time to check a history grows much faster than the
    /// number of operations on a key.
    /// </summary>
    string Epoch =>
        _simulation.Options.MinCoreSteps == 0 || _simulation.World.NowMicros < _simulation.Options.SafetyMicros
            ? ""
            : string.Create(CultureInfo.InvariantCulture, $".{_simulation.World.NowMicros / _simulation.Options.SafetyMicros}");

    void Invoke(string key, OperationKind kind, string? argument)
    {
        _operation++;
        _attempt = 0;
        var group = _simulation.GroupOf(key);
        if (kind != OperationKind.Get && _usesSessions && !_sessions.ContainsKey(group))
        {
            _request = new ClientRequest(_id, _operation, 0, group, key, kind, argument, OpensSession: true, 0, 0);
            Send();
            return;
        }

        InvokeWithSession(group, key, kind, argument);
    }

    void InvokeWithSession(GroupId group, string key, OperationKind kind, string? argument)
    {
        ulong session = 0, sequence = 0;
        if (kind != OperationKind.Get && _usesSessions)
        {
            (session, sequence) = _sessions[group];
            _sessions[group] = (session, ++sequence);
        }

        _request = new ClientRequest(_id, _operation, 0, group, key, kind, argument, OpensSession: false, session, sequence);
        _pending = _simulation.History.Invoke(_id, key, kind, argument);
        Send();
    }

    void Send()
    {
        var attempt = ++_attempt;
        var request = _request = _request! with { Attempt = attempt };
        if (attempt > 1) _simulation.Coverage.Count("request repeated");
        if (_proofs is not null && request is { Kind: OperationKind.Get, Attempt: 1 }) _proofs.Send(_node, request);
        else _simulation.Send(_id, _node, request);
        _simulation.World.After(_random.Next(300_000, 3_000_000), () =>
        {
            if (_request is null || _attempt != attempt || _request.Operation != request.Operation) return;
            Receive(new ClientReply(request, OperationOutcome.Unknown, null, 0));
        });
    }

    Action Again(int attempt)
    {
        var operation = _operation;
        return () =>
        {
            if (_request is not null && _operation == operation && _attempt == attempt) Send();
        };
    }

    void Ended(ClientReply reply)
    {
        if (_request!.OpensSession)
        {
            // A late response to the request that opened the session is not a response to the request that uses it.
            if (!reply.Request.OpensSession) return;
            var (group, key, kind, argument) = (_request.Group, _request.Key, _request.Kind, _request.Argument);
            _sessions[group] = (reply.OpenedSession, 0);
            _operation++;
            _attempt = 0;
            InvokeWithSession(group, key, kind, argument);
            return;
        }

        if (reply.Request.OpensSession) return;
        Learn(reply.Result);
        _pending!.Ok(reply.Result);
        Rest();
    }

    /// <summary>
    /// Ends the operation as unknown, because another attempt may have been executed before this one was rejected, or may still be.
    /// </summary>
    void EndedUnknown()
    {
        _pending!.Unknown();
        Rest();
    }

    void Learn(string? result)
    {
        if (_request!.Kind == OperationKind.Get) _known[_request.Key] = result;
        if (_request.Kind == OperationKind.Delete) _known[_request.Key] = null;
        if (_request.Kind != OperationKind.CompareAndSet) return;
        _simulation.Coverage.Count(result == "true" ? "compared and set" : "compared and not set");
        if (result == "true") _known[_request.Key] = RegisterModel.ReadExchange(_request.Argument!).Value;
    }

    void Rest()
    {
        _request = null;
        _pending = null;
        _left--;
        if (_left == 0 && _simulation.NeedsMoreSteps) _left = _simulation.Options.OperationsPerClient;
        if (_left > 0) _simulation.World.After(RestMicros(), Next);
    }

    /// <summary>Returns how long this client pauses. A pause that would end in a quiet period is extended until that period is over.</summary>
    long RestMicros()
    {
        long rest = _random.Next(_simulation.Options.ThinkMicros);
        var (every, quiet) = (_simulation.Options.QuietEveryMicros, _simulation.Options.QuietMicros);
        if (every == 0) return rest;
        var phase = (_simulation.World.NowMicros + rest) % (every + quiet);
        return phase < every ? rest : rest + (every + quiet - phase) + _random.Next(100_000);
    }
}
