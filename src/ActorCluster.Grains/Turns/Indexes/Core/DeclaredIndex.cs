using System.Buffers;
using System.Globalization;
using ActorCluster.Grains.Model;
using ActorCluster.Indexes;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Turns;

/// <summary>An index as this version of the application declares it.</summary>
sealed class DeclaredIndex
{
    readonly IndexColumn[] _columns;
    readonly uint _revision;

    /// <exception cref="ArgumentException">The declaration is invalid.</exception>
    public DeclaredIndex(Type state, IReadOnlyList<string> paths, uint revision)
    {
        (Name, _revision) = (string.Join(',', paths), revision);
        if (paths.Count is 0 or > IndexLimits.Columns)
            throw new ArgumentException($"The index '{Name}' of {state.Name} has {paths.Count} properties; expected 1 to {IndexLimits.Columns}.");
        _columns = [.. paths.Select(path => new IndexColumn(state, path))];
    }

    public string Name { get; }

    /// <summary>Describes the index. The id covers what gives a value its meaning, so a changed index never uses the values of the old one.</summary>
    public GrainIndexDefinition DefinitionFor(string kind, uint stateVersion) => new()
    {
        Kind = kind,
        Id = StableHash.Of(string.Create(
            CultureInfo.InvariantCulture,
            $"{kind}/{Name}/{string.Join(',', _columns.Select(column => (int)column.Definition.Type))}/{_revision}/{stateVersion}")),
        Name = Name,
        Columns = { _columns.Select(column => column.Definition) },
        Revision = _revision,
        StateVersion = stateVersion,
    };

    /// <summary>Appends the encoded value of a state. This runs the application's getters.</summary>
    /// <exception cref="InvalidDataException">The value is too large.</exception>
    public void Write(ArrayBufferWriter<byte> output, object state)
    {
        var start = output.WrittenCount;
        foreach (var column in _columns) IndexEncoding.Write(output, column.ValueOf(state));
        if (output.WrittenCount - start is > IndexLimits.ValueBytes and var length)
            throw new InvalidDataException($"the value for the index '{Name}' has {length} bytes; at most {IndexLimits.ValueBytes} are allowed");
    }
}
