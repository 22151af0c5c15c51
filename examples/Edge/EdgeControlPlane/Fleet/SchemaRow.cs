namespace EdgeControlPlane;

/// <summary>A row of the <c>schemas</c> table. All rows share one partition key and are sorted by version.</summary>
public sealed record SchemaRow(string Fleet, int Version, Schema Schema)
{
    const string All = "all";

    public static TableShape<SchemaRow> Shape { get; } = new(row => row.Fleet, row => row.Version);

    public static SchemaRow Of(Schema schema) => new(All, schema.Version, schema);

    /// <summary>Finds a schema by version. A row above the newest version was never committed and is ignored.</summary>
    public static async Task<Schema?> FindAsync(Table<SchemaRow> schemas, int version, int newest) =>
        version > newest ? null : (await schemas[All, version].GetAsync())?.Schema;

    /// <summary>Reads the schemas after one version, up to and including another.</summary>
    public static async Task<IReadOnlyList<Schema>> ReadAsync(Table<SchemaRow> schemas, int above, int upTo, int limit)
    {
        if (above >= upTo) return [];
        var rows = schemas.QueryAsync(All, KeyRange.Between(above + 1, upTo), new TableReadOptions { Limit = limit });
        return await rows.Select(row => row.Schema).ToListAsync();
    }
}
