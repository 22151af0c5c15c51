using System.Reflection;
using ActorCluster.Calls;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Indexes;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;
using static ActorCluster.Protocol.Grains.GrainQuerySpec.Types;
using static ActorCluster.Protocol.Grains.StateCondition.Types;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>
/// Filters stored states and converts them for the caller. It reads them as an activation would, with migrations and initializers, so it runs
/// application code and needs a node that has the kind.
/// </summary>
sealed class StateEvaluator
{
    const int MaxErrorLength = 1024;

    readonly GrainQuerySpec _query;
    readonly StateCodec _codec;
    readonly Type _stateType;
    readonly Func<object, bool>[] _tests;
    readonly GraphSerializer _callersSerializer;
    readonly bool _storesCallersFormat;

    StateEvaluator(GrainKinds kinds, GrainQuerySpec query)
    {
        (_query, _codec) = (query, kinds.StateCodecOf(query.Kind) ?? throw new FormatException($"this node does not have kind '{query.Kind}'"));
        var initial = _codec.Read(StoredGrain.New);
        _stateType = initial.GetType();
        if (query.StateForm == StateForm.Typed && query.MessageType != ((initial as IMessage)?.Descriptor.FullName ?? ""))
            throw new FormatException($"the query has the wrong state type; kind '{query.Kind}' stores {_stateType}");
        // A class with the same name may be a newer version of the state, with more properties, unless this node has both.
        var isOtherClass = query.ClassName != _stateType.Name || Namesakes.Of(_stateType).Contains(query.ClassFullName);
        if (isOtherClass && query.ClassMembers.FirstOrDefault(name => !IsStored(name)) is { } missing)
            throw new FormatException(
                $"the query has the wrong state type; kind '{query.Kind}' stores {_stateType}, which has no property '{Printable.Of(missing)}'");
        _tests = [.. query.Conditions.Select(condition => TestOf(condition, new StatePath(_stateType, condition.Path)))];
        // A caller knows the state's type, but not the serializer options of the grain class.
        _callersSerializer = GrainJsonAttribute.SerializerOf(_stateType, Purpose.State);
        _storesCallersFormat = _callersSerializer == GrainJsonAttribute.SerializerOf(kinds.ClassOf(query.Kind), Purpose.State);
    }

    /// <summary>Returns the grains that match, in their order, with their states in the requested form.</summary>
    public static GrainQueryReply Evaluate(GrainKinds kinds, EvaluateStates request)
    {
        try
        {
            return new() { Grains = { request.Grains.Select(new StateEvaluator(kinds, request.Query).Evaluate).OfType<FoundGrain>() } };
        }
        catch (Exception e) when (MemoryShortage.Caused(e))
        {
            var kind = request.Query.Kind;
            var what = e is StateMemoryException state ? $"the state of {kind}/{Printable.Of(state.Identity)}" : $"the states of kind '{kind}'";
            return new() { Failure = MemoryShortage.FailureOf($"read {what}") };
        }
        catch (FormatException e)
        {
            return new() { Failure = QueryRules.Invalid(e.Message) };
        }
        catch (InvalidDataException e)
        {
            return new() { Failure = Failures.NotExecuted(ErrorCode.Conflict, Printable.Of(e.Message)) };
        }
    }

    /// <summary>Shows a state whose kind no node has, which is possible if it is stored as JSON.</summary>
    public static FoundGrain AsStored(FoundGrain grain, string reason) =>
        StateCodec.AsJson(grain.State) is { } json ? new(grain) { State = json } : new(grain) { State = ByteString.Empty, StateError = reason };

    bool IsStored(string name) => MemberDiscovery.DataFields(_stateType).Any(field => StatePath.AreSame(CompilerNames.SourceName(field), name));

    FoundGrain? Evaluate(FoundGrain grain)
    {
        var stored = new StoredGrain(grain.State, Epoch.None, grain.Version) { StateVersion = grain.StateVersion };
        try
        {
            // The conditions must not see more than the result, or they would reveal the rest.
            if (_query.ForReader) stored = _codec.ForReader(stored) ?? stored;
            var state = _codec.Read(stored);
            return Array.TrueForAll(_tests, test => test(state)) ? new(grain) { State = Convert(stored, state) } : null;
        }
        catch (Exception e)
        {
            if (MemoryShortage.Caused(e)) throw new StateMemoryException(_query.Kind, grain.Identity, e);
            var message = (e is TargetInvocationException { InnerException: { } inner } ? inner : e).Message;
            message = message[..Math.Min(message.Length, MaxErrorLength)];
            // Only a list can report the error in place. Omitting the grain from any other result would hide a possible match.
            if (_query.StateForm == StateForm.Json && _tests.Length == 0) return new(grain) { State = ByteString.Empty, StateError = message };
            throw new InvalidDataException($"the query cannot read the state of {_query.Kind}/{grain.Identity}; repair that grain: {message}", e);
        }
    }

    ByteString Convert(StoredGrain stored, object state) => _query.StateForm switch
    {
        StateForm.Omitted => ByteString.Empty,
        StateForm.Json => _query.EnumNames ? _codec.ToJsonWithEnumNames(stored) : _codec.ToJson(stored),
        _ when state is IMessage message => message.ToByteString(),
        _ when _storesCallersFormat && stored.StateVersion == _codec.StateVersion && !stored.State.IsEmpty => stored.State,
        _ => UnsafeByteOperations.UnsafeWrap(_callersSerializer.Write(_stateType, state)),
    };

    static Func<object, bool> TestOf(StateCondition condition, StatePath path)
    {
        if (condition is { HasValue: false, Comparison: Comparison.Equal or Comparison.NotEqual })
            return state => path.Read(state) is null == (condition.Comparison == Comparison.Equal);
        var column = path.Column ?? throw new FormatException(
            $"{Printable.Of(condition.Path)} is an object or a collection; compare it with null, or compare one of its properties");
        var (local, other) = ValueRange.ByKind(condition, column);
        return state =>
        {
            var value = path.Read(state);
            var range = value is DateTime { Kind: DateTimeKind.Local } ? local : other;
            return range.Contains(IndexEncoding.Encode(column.Type, value)) != ValueRange.IsExclusion(condition);
        };
    }
}
