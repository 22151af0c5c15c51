using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;

namespace ActorCluster.Cli.Import;

/// <summary>The header of a CSV file, which gives each cell of a record its attribute name and type.</summary>
sealed class CsvColumns
{
    const int MaxListedColumns = 10;

    readonly string[] _header;
    readonly string[] _names;
    readonly CellType[] _types;
    readonly CsvCells _cells;

    /// <exception cref="FormatException">The header does not fit the table or the options.</exception>
    public CsvColumns(string[] header, TableDefinition table, CsvOptions options, string delimiter)
    {
        _header = [.. header.Select(NameOf)];
        _names = [.. _header];
        var keys = table.Indexes.Select(index => index.Key).Prepend(table.Key).SelectMany(AttributesOf).ToList();
        foreach (var key in keys)
        {
            // A column that is spelled like one key is not taken for another.
            if (ColumnOf(key.Name) is { } column && !keys.Exists(other => other.Name == _names[column])) _names[column] = key.Name;
        }

        var names = new HashSet<string>(StringComparer.Ordinal);
        if (_names.FirstOrDefault(name => name.Length > 0 && !names.Add(name)) is { } repeated)
            throw new FormatException($"the column '{repeated}' occurs more than once in the header");
        var listed = string.Join(", ", _names.Take(MaxListedColumns).Select(name => $"'{name}'"));
        if (AttributesOf(table.Key).FirstOrDefault(key => !names.Contains(key.Name)) is { } missing)
            throw new FormatException(
                $"the first row must be a CSV header with the key column '{missing.Name}', but its columns are {listed}; "
                + "if the delimiter is wrong, name it in a line above the header, such as sep=;");

        var types = new Dictionary<string, CellType>(StringComparer.Ordinal);
        foreach (var (name, type) in options.Types)
        {
            var column = ColumnOf(name) ?? throw new FormatException($"--type names the column '{name}', but the columns are {listed}");
            if (!types.TryAdd(_names[column], type)) throw new FormatException($"--type names the column '{_header[column]}' more than once");
        }

        foreach (var key in keys)
            types.TryAdd(key.Name, key.Type switch { KeyType.Number => CellType.Number, KeyType.Binary => CellType.Binary, _ => CellType.String });
        _types = [.. _names.Select(name => types.GetValueOrDefault(name, CellType.String))];
        _cells = new CsvCells(options.DecimalSeparator, mayGroupWithPoints: delimiter != ",");
    }

    /// <summary>Converts a record to an item. An empty cell yields no attribute.</summary>
    /// <exception cref="FormatException">The record does not fit the header.</exception>
    public Item ItemOf(string[] cells)
    {
        if (_names.Skip(cells.Length).Any(name => name.Length > 0) || cells.Skip(_names.Length).Any(cell => cell.Length > 0))
            throw new FormatException($"the row has {cells.Length} cell(s), but the header has {_names.Length}");
        if (cells[0].StartsWith('\ufeff')) throw new FormatException("the row begins another file; import concatenated files separately");
        if (_names.Length > 1 && cells.Select(NameOf).SequenceEqual(_header, StringComparer.Ordinal))
            throw new FormatException("the row repeats the header; import concatenated files separately");
        var attributes = new List<KeyValuePair<string, AttributeValue>>();
        for (var i = 0; i < Math.Min(cells.Length, _names.Length); i++)
        {
            if (cells[i].Length == 0) continue;
            if (_names[i].Length == 0) throw new FormatException($"column {i + 1} has a value, but no name in the header");
            attributes.Add(new(_names[i], _cells.ValueOf(_names[i], _types[i], cells[i])));
        }

        return Items.Of(attributes);
    }

    /// <summary>Finds the column that has a name, or else the only one that has it in another letter case.</summary>
    int? ColumnOf(string name)
    {
        if (Array.IndexOf(_header, name) is >= 0 and var exact) return exact;
        var similar = _header.Index().Where(column => column.Item.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList();
        return similar is [var only] ? only.Index : null;
    }

    static string NameOf(string cell) => cell.Trim();

    static IEnumerable<KeyAttribute> AttributesOf(TableKey key) => key.Partition.Concat(key.Sort);
}
