using System.Text.Json;
using ActorCluster.Calls.Transfer;

namespace ActorCluster.Cli.Transfer;

/// <summary>Writes the rows that one mapping selects to a temporary file, as the lines of an import.</summary>
sealed class OrleansExtract(OrleansMapping mapping) : IDisposable
{
    readonly FileStream _lines = TemporaryFile.Create();
    OrleansRow? _previous;
    bool _hasNumericKey;

    public OrleansMapping Mapping => mapping;

    public long Count { get; private set; }

    /// <exception cref="FormatException">The row cannot be imported with this mapping.</exception>
    public void Add(OrleansRow row)
    {
        if (_previous is { } other && other.ServiceId != row.ServiceId)
            throw new FormatException($"'{mapping.Source}' has rows of the services '{other.ServiceId}' and '{row.ServiceId}'; add --service-id");
        var identity = mapping.IdentityOf(row);
        if (row.StateClass is null)
            throw new FormatException($"The state '{row.StateName}' of '{identity}' is not JSON; store it with Orleans' JSON serializer first");
        if (_previous is not null && _previous.Type != row.Type)
            throw new FormatException($"'{mapping.Source}' selects both '{_previous.Type}' and '{row.Type}'; map each of them by that name");
        if (_previous is not null && mapping.IdentityOf(_previous) == identity)
            throw new FormatException($"'{row.Type}' has several rows for '{identity}'; delete the outdated ones");

        _lines.Write("{\"identity\":"u8);
        _lines.Write(JsonSerializer.SerializeToUtf8Bytes(identity));
        _lines.Write(",\"orleansState\":"u8);
        _lines.Write(row.Payload);
        _lines.Write("}\n"u8);
        _previous = row;
        _hasNumericKey |= row is not { N0: 0, N1: 0, Extension: not null };
        Count++;
    }

    /// <summary>Gets whether all keys may be strings although the mapping declares numbers. Orleans stores "x" and 0+x alike.</summary>
    public bool HasDoubtfulKeys => mapping.Key is OrleansKey.Guid or OrleansKey.Integer && !_hasNumericKey;

    public Stream Rewind()
    {
        _lines.Position = 0;
        return _lines;
    }

    public void Dispose() => _lines.Dispose();
}
