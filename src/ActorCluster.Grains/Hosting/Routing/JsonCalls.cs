using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Proto;
using Proto.Cluster;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>Calls grains by kind and method name with JSON or protobuf payloads, for programs in any language. This class is thread-safe.</summary>
/// <param name="kinds">The kinds that this node hosts.</param>
/// <param name="grains">The client that executes the calls.</param>
/// <param name="system">The node's actor system.</param>
sealed class JsonCalls(GrainKinds kinds, GrainClient grains, ActorSystem system)
{
    readonly ConcurrentDictionary<string, JsonMethod[]> _methods = new(StringComparer.Ordinal);
    byte[]? _description;

    /// <summary>A JSON description of all kinds and their methods.</summary>
    public ReadOnlyMemory<byte> Description => _description ??= Describe();

    /// <summary>Calls a method.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="method">The method's display name or wire name.</param>
    /// <param name="body">The method's arguments.</param>
    /// <param name="isProtobuf">Whether the body and the reply are serialized protobuf messages. Otherwise both are JSON.</param>
    /// <param name="idempotencyKey">The caller's idempotency key, or empty if there is none.</param>
    /// <param name="onlyReads">Whether the caller may call only read-only methods.</param>
    /// <param name="awaitedMs">How long the caller waits, or 0 if that is not known.</param>
    /// <param name="deadline">Cancels the call.</param>
    /// <returns>The method's result, or the failure.</returns>
    public async ValueTask<(ByteString Reply, Failure? Failure)> CallAsync(
        string kind, string identity, string method, ByteString body, bool isProtobuf, string idempotencyKey, bool onlyReads, uint awaitedMs,
        CancellationToken deadline)
    {
        if (Find(kind, method, out var unknown) is not { } called) return (ByteString.Empty, unknown);
        if (onlyReads && !called.Method.IsReadOnly) return (ByteString.Empty, RequestReader.ReadOnlyViolation(called.Method.Key));
        if (called.Method.Shape.IsStream)
            return (ByteString.Empty, Failures.NotExecuted(
                ErrorCode.InvalidArgument,
                $"{called.Method.Name} returns a stream, which only a .NET grain reference can read; add a method that returns a page"));
        object? message;
        ByteString bytes;
        try
        {
            (message, bytes) = isProtobuf ? called.ReadProtobuf(body) : called.Read(body);
        }
        catch (Exception e) when (e is JsonException or InvalidDataException)
        {
            return (ByteString.Empty, Failures.NotExecuted(e is JsonException ? ErrorCode.MalformedJson : ErrorCode.InvalidArgument, e.Message));
        }

        try
        {
            var reply = await grains.Once(idempotencyKey)
                .ExecuteAsync(kind, identity, called.Method.Key, message, bytes, awaitedMs, onlyReads, deadline);
            if (reply.Failure is { } failure) return (ByteString.Empty, failure);
            return (isProtobuf ? reply.Message : called.Write(reply.MessageType, reply.Message, kinds.ReadMessage), null);
        }
        catch (GrainRefusedException e)
        {
            return (ByteString.Empty, e.ToFailure());
        }
        catch (InvalidDataException e)
        {
            return (ByteString.Empty, Failures.Unknown(ErrorCode.Internal, e.Message));
        }
    }

    /// <summary>Returns where a virtual actor is or would be hosted, without activating it.</summary>
    public async ValueTask<Located> LocateAsync(string kind, string identity, CancellationToken deadline)
    {
        try
        {
            return await system.Root.RequestAsync<Located>(
                PID.FromAddress(system.Address, WellKnownNames.HostActor), new Locate { Kind = kind, Identity = identity, Peek = true }, deadline);
        }
        catch (Exception e) when (e is DeadLetterException or TimeoutException or OperationCanceledException)
        {
            return new Located
            {
                Failure = Failures.NotExecuted(
                    e is DeadLetterException ? ErrorCode.NodeStopping : ErrorCode.DeadlineExceeded,
                    "the actor 'grains' did not respond in time"),
            };
        }
    }

    JsonMethod? Find(string kind, string name, out Failure? unknown)
    {
        unknown = null;
        var methods = kinds.Contains(kind) ? MethodsOf(kind) : [];
        var found = Match(methods, name);
        if (found is [var visible] && MatchHidden(kind, visible.Method, name) is { Length: > 0 } hidden) found = hidden;
        if (found is [var only]) return only;
        if (found.Length > 1)
        {
            var names = string.Join(", ", found.Select(m => NameOf(m, methods)));
            unknown = Failures.NotExecuted(ErrorCode.InvalidArgument, $"kind '{kind}' has several methods named '{name}'; call one of: {names}");
            return null;
        }

        unknown = Failures.NotExecuted(ErrorCode.UnknownKind, methods.Length > 0
            ? $"kind '{kind}' has no method '{name}'; available methods: {string.Join(", ", methods.Select(m => NameOf(m, methods)))}"
            : kinds.Contains(kind) ? $"kind '{kind}' has no methods"
            : $"unknown replicated grain kind '{kind}'; registered kinds: {string.Join(", ", kinds.Names)}");
        return null;
    }

    JsonMethod[] MethodsOf(string kind) => _methods.GetOrAdd(kind, static (kind, calls) => calls.CreateMethods(kind), this);

    JsonMethod[] CreateMethods(string kind) => [.. kinds.MethodsOf(kind).Select(method => new JsonMethod(method, kinds.Types))];

    /// <summary>Returns the separately implemented methods of base interfaces that a name selects instead of their redeclaration.</summary>
    JsonMethod[] MatchHidden(string kind, NamedMethod visible, string name)
    {
        if (name == visible.Key || name.Equals(visible.QualifiedName, StringComparison.OrdinalIgnoreCase)) return [];
        if (!name.Contains('.') && !name.StartsWith('/')) return [];
        var hidden =
            from method in kinds.PrototypeOf(kind).Methods.Hidden.OfBases
            select new JsonMethod(new NamedMethod(method.Key, method.Value.Shape!, method.Value.IsReadOnly), kinds.Types);
        return Match([.. hidden], name);
    }

    /// <summary>Returns the methods that match a name. Wire names come first, then aliases and C# names, then names in another case.</summary>
    static JsonMethod[] Match(JsonMethod[] methods, string name)
    {
        Predicate<NamedMethod>[] rules =
        [
            m => m.Key == name || m.Name == name,
            m => MethodKey.Parse(name) is { } called ? m.Keys.Any(called.Matches) : NamesOf(m).Contains(name, StringComparer.Ordinal),
            m => NamesOf(m).Contains(name, StringComparer.OrdinalIgnoreCase),
        ];
        return rules.Select(rule => Array.FindAll(methods, m => rule(m.Method))).FirstOrDefault(found => found.Length > 0) ?? [];

        static IEnumerable<string> NamesOf(NamedMethod method) =>
            [method.Shape.Arguments?.Method.Method.Name ?? method.Name,
                .. method.Keys.SelectMany(k => (string[])[k.Method, $"{k.Contract}.{k.Method}"])];
    }

    /// <summary>Returns the shortest name that selects only this method.</summary>
    static string NameOf(JsonMethod method, JsonMethod[] methods) =>
        Array.Find([method.Method.Name, method.Method.QualifiedName], name => Match(methods, name).Length == 1) ?? method.Method.Key;

    byte[] Describe()
    {
        var all = new JsonArray();
        foreach (var kind in kinds.Names)
        {
            var methods = MethodsOf(kind);
            all.Add(new JsonObject { ["kind"] = kind, ["methods"] = new JsonArray([.. methods.Select(m => m.Describe(NameOf(m, methods)))]) });
        }

        var plain =
            system.Extensions.Get<Cluster>()?.GetClusterKinds().Where(k => !kinds.Contains(k) && k != WellKnownNames.KvKind)
                .Order(StringComparer.Ordinal)
                ?? Enumerable.Empty<string>();
        return JsonSerializer.SerializeToUtf8Bytes(
            new JsonObject { ["kinds"] = all, ["plainKinds"] = new JsonArray([.. plain.Select(k => JsonValue.Create(k))]) });
    }
}
