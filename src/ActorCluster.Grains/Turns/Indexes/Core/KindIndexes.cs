using System.Buffers;
using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The indexes that a kind's grain class and state class declare. It computes their values, on any thread.</summary>
sealed class KindIndexes
{
    static readonly ConcurrentDictionary<Type, DeclaredIndex[]> OfClasses = new();
    static readonly ConcurrentDictionary<(Type Class, string Kind, uint StateVersion), KindIndexes> OfKinds = new();

    /// <summary>The thread's buffer. It is taken while in use, so a buffer that an oversized value has grown is not kept.</summary>
    [ThreadStatic] static ArrayBufferWriter<byte>? _buffer;

    readonly DeclaredIndex[] _indexes;
    readonly GrainIndexDefinition[] _definitions;

    KindIndexes(DeclaredIndex[] indexes, string kind, uint stateVersion) =>
        (_indexes, _definitions) = (indexes, [.. indexes.Select(index => index.DefinitionFor(kind, stateVersion))]);

    public IReadOnlyList<GrainIndexDefinition> Definitions => _definitions;

    /// <summary>Returns the indexes of a kind, or null if it has none.</summary>
    /// <exception cref="ArgumentException">A declaration is invalid.</exception>
    public static KindIndexes? Of(Type grain, string kind, uint stateVersion) => OfClasses.GetOrAdd(grain, Discover) is { Length: > 0 } declared
        ? OfKinds.GetOrAdd((grain, kind, stateVersion), static (key, indexes) => new(indexes, key.Kind, key.StateVersion), declared)
        : null;

    /// <summary>Returns the values of all indexes, in the format of <see cref="IndexValueList"/>.</summary>
    /// <exception cref="InvalidDataException">A value is too large.</exception>
    public ByteString ValuesOf(object state)
    {
        (var output, _buffer) = (_buffer ?? new ArrayBufferWriter<byte>(), null);
        output.ResetWrittenCount();
        Span<int> ends = stackalloc int[_indexes.Length];
        for (var i = 0; i < ends.Length; i++)
        {
            _indexes[i].Write(output, state);
            ends[i] = output.WrittenCount;
        }

        for (var i = 0; i < ends.Length; i++)
            IndexValueList.Append(output, _definitions[i].Id, output.WrittenSpan[(i == 0 ? 0 : ends[i - 1])..ends[i]]);
        _buffer = output;
        return ByteString.CopyFrom(output.WrittenSpan[ends[^1]..]);
    }

    /// <summary>Returns the value of one of these indexes.</summary>
    /// <exception cref="InvalidDataException">The value is too large.</exception>
    public ByteString ValueOf(ulong id, object state)
    {
        var output = new ArrayBufferWriter<byte>();
        _indexes[Array.FindIndex(_definitions, definition => definition.Id == id)].Write(output, state);
        return ByteString.CopyFrom(output.WrittenSpan);
    }

    /// <summary>Returns the state type of a grain class, or null for any other class.</summary>
    public static Type? StateOf(Type grain) =>
        TypeRules.Hierarchy(grain).FirstOrDefault(type => type.BaseType == typeof(ReplicatedGrain))?.GenericTypeArguments.FirstOrDefault();

    static DeclaredIndex[] Discover(Type grain)
    {
        if (StateOf(grain) is not { } state) return [];
        NestedIndexes.Reject(grain, state);
        if (Marked(grain).FirstOrDefault().Member is { } misplaced)
            throw new ArgumentException($"{grain.Name}.{misplaced.Name} cannot be indexed: [Indexed] belongs on a member of {state.Name}.");
        var single = Marked(state).Select(marked => new DeclaredIndex(state, [marked.Member.Name], marked.Attribute.Revision));
        var listed = state.GetCustomAttributes<GrainIndexAttribute>().Concat(grain.GetCustomAttributes<GrainIndexAttribute>())
            .Select(attribute => new DeclaredIndex(state, attribute.Properties, attribute.Revision));
        DeclaredIndex[] all = [.. single.Concat(listed).OrderBy(index => index.Name, StringComparer.Ordinal)];
        if (all.CountBy(index => index.Name).FirstOrDefault(name => name.Value > 1).Key is { } duplicate)
            throw new ArgumentException($"{grain.Name} declares the index '{duplicate}' twice; remove one of the attributes.");
        return all.Length <= IndexLimits.IndexesPerKind
            ? all
            : throw new ArgumentException($"{grain.Name} declares {all.Length} indexes; at most {IndexLimits.IndexesPerKind} are allowed.");
    }

    public static IEnumerable<(MemberInfo Member, IndexedAttribute Attribute)> Marked(Type type) =>
        from member in MemberDiscovery.PropertiesOf(type).Concat<MemberInfo>(MemberDiscovery.FieldsOf(type))
        from attribute in member.GetCustomAttributes<IndexedAttribute>(inherit: false)
        select (member, attribute);
}
