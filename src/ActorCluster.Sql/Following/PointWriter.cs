using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Calls.Transfer;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Sql.Archives;
using ActorCluster.Sql.Databases;
using ActorCluster.Sql.Schema;
using ActorCluster.Sql.Values;
using Google.Protobuf;

namespace ActorCluster.Sql.Following;

/// <summary>Converts the changes of one point to rows, and writes them in the current transaction.</summary>
sealed class PointWriter(Database database, Catalog catalog, ValueFormats formats)
{
    const string NoGrains = "it is selected, but the backup has no grain of this kind";

    /// <summary>Finding a row that the database rejects again takes several statements.</summary>
    const int MaxRetriedRows = 500;

    /// <summary>Gets the number of states and entries that were written or deleted.</summary>
    public long Changes { get; private set; }

    /// <param name="from">The point that the tables hold, or null to replace all their rows.</param>
    /// <param name="to">The point to write.</param>
    /// <param name="progress">Receives the progress, or null.</param>
    /// <param name="ct">Cancels the writes.</param>
    public async Task WriteAsync(MirrorPoint? from, MirrorPoint to, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        foreach (var schema in to.Point.Schemas.Where(formats.Uses)) await catalog.DeclareAsync(schema, ct);
        if (from is null) await ClearAsync(ct);
        var changes = new PointChanges(from, to, IsSelected);
        await WriteAsync(changes.OfRecordsAsync(progress, ct), replaces: from is not null, ct);
        await WriteAsync(changes.OfTransactionsAsync(ct), replaces: true, ct);
        if (from is null) RejectMisspelledKinds();
    }

    /// <summary>Writes some rejected rows again. They are chosen at random, so that those that fail again do not hide the others.</summary>
    /// <param name="point">The point that the tables hold.</param>
    /// <param name="ct">Cancels the writes.</param>
    public async Task RetryAsync(MirrorPoint point, CancellationToken ct)
    {
        var query = $"SELECT kind, identity, entry_id FROM mirror_rejected ORDER BY random() LIMIT {MaxRetriedRows}";
        var keys = (await database.QueryAsync(query, [], ct)).ToLookup(
            row => new GrainName(StorableText.Original((string)row[0]), StorableText.Original((string)row[1])),
            row => ByteString.CopyFrom((byte[])row[2]));
        await WriteAsync(new PointChanges(point, point, IsSelected).OfRowsAsync(keys, ct), replaces: true, ct);
    }

    /// <summary>Unlike dropping or truncating a table, this keeps what users have built on it, and lets them read the old rows meanwhile.</summary>
    async Task ClearAsync(CancellationToken ct)
    {
        await database.ExecuteAsync("DELETE FROM mirror_rejected", [], ct);
        foreach (var kind in catalog.Kinds)
        {
            if (kind.HasGrains) await database.ExecuteAsync($"DELETE FROM {SqlNames.Quote(kind.Grains)}", [], ct);
            if (kind.HasEntries) await database.ExecuteAsync($"DELETE FROM {SqlNames.Quote(kind.Entries)}", [], ct);
            kind.Notes.Clear();
            kind.MayHaveOtherVersions = false;
        }

        foreach (var kind in formats.NamedKinds.Select(KindOf))
        {
            await catalog.EnsureTableAsync(kind, isEntries: false, ct);
            kind.Note(NoGrains);
        }
    }

    /// <summary>The empty view of a misspelled kind would keep the name that the right kind needs.</summary>
    void RejectMisspelledKinds()
    {
        foreach (var empty in catalog.Kinds.Where(kind => kind.Notes.Contains(NoGrains)))
        {
            var similar = catalog.Kinds.FirstOrDefault(kind => !kind.HasGrains && SqlNames.Of(kind.Kind) == SqlNames.Of(empty.Kind));
            if (similar is null) continue;
            throw new SqlMirrorException(
                $"the backup has no kind '{Printable.Of(empty.Kind)}', but it has '{Printable.Of(similar.Kind)}'; correct the selected kinds");
        }
    }

    /// <summary>The database writes one batch while the next one is read, so at most two are in memory.</summary>
    async Task WriteAsync(IAsyncEnumerable<Change> changes, bool replaces, CancellationToken ct)
    {
        var batch = new RowBatch();
        var writing = Task.CompletedTask;
        try
        {
            await foreach (var change in changes)
            {
                Add(batch, change, replaces);
                if (!batch.IsFull) continue;
                await writing;
                var full = batch;
                writing = Task.Run(() => full.WriteAsync(database, catalog, ct), CancellationToken.None);
                batch = new RowBatch();
            }

            await writing;
            await batch.WriteAsync(database, catalog, ct);
        }
        finally
        {
            // After a failed read, the connection must be idle before it is used again. The read's error is the one to report.
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    MirroredKind KindOf(string kind) => catalog.Of(StorableText.Of(kind));

    bool IsSelected(string kind)
    {
        if (formats.WhyOmitted(kind) is not { } reason) return true;
        KindOf(kind).Note(reason);
        return false;
    }

    void Add(RowBatch batch, Change change, bool replaces)
    {
        var kind = KindOf(change.Grain.Kind);
        var identity = StorableText.Of(change.Grain.Identity);
        kind.Notes.Remove(NoGrains);
        Changes++;
        switch (change)
        {
            case StateChange state:
                if (replaces) batch.Delete(kind, RowRange.OfRow(identity, []));
                if (state.State is not null) AddState(batch, kind, identity, state);
                break;
            case EntryChange entry:
                var id = entry.Key.ToArray();
                if (replaces) batch.Delete(kind, RowRange.OfRow(identity, id));
                if (entry is { Collection.IsStaged: false, Value: not null }) AddEntry(batch, kind, identity, id, entry);
                break;
            case EntriesDrop drop:
                batch.Delete(kind, RowRange.OfPrefix(identity, drop.Prefix.Span));
                break;
        }
    }

    void AddState(RowBatch batch, MirroredKind kind, string identity, StateChange change)
    {
        var state = change.State!;
        DateTimeOffset? changedAt = state.Changes is [{ AtMs: > 0 } last, ..] ? Times.Of(last.AtMs) : null;
        var row = new GrainRow(identity, changedAt, (long)state.Version, state.StateVersion, default);
        kind.MayHaveOtherVersions |= kind.States.Schema is { Members.Count: > 0 } schema && schema.StateVersion != state.StateVersion;
        try
        {
            if (!kind.HasWorkflowColumns && !state.State.IsEmpty && formats.IsWorkflow(change.Grain.Kind, state.State))
            {
                kind.States.Observe(WorkflowJson.Sample);
                kind.HasWorkflowColumns = true;
            }

            var json = formats.StateOf(change.Grain.Kind, state.State);
            if (json is null) kind.Note("its states are NULL, because they are protobuf and their type is not specified");
            else if (!json.Value.IsEmpty)
            {
                row = row with { Json = Storable(json.Value) };
                kind.States.Observe(row.Json.Span);
            }

            batch.Insert(kind, row, problem: null);
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            batch.Insert(kind, row, e.Message);
        }
    }

    void AddEntry(RowBatch batch, MirroredKind kind, string identity, byte[] id, EntryChange change)
    {
        var collection = change.Collection!;
        var row = new EntryRow(identity, id, StorableText.Of(collection.Name), Key: null, Position: null, default);
        try
        {
            if (formats.Omits(change.Grain.Kind, collection))
            {
                kind.Note("the payloads and internal collections of its instances are not mirrored");
                return;
            }

            var key = id.AsSpan(collection.Info.Prefix.Length);
            row = collection.Shape.KeyType switch
            {
                "" => row with { Position = KeyCodec.NumberOf(key) },
                "string" => row with { Key = StorableText.Of(OrderedText.Read(key)) },
                var type => row with { Key = CollectionShapes.ItemOf(type, key, ByteString.Empty).KeyText },
            };
            var view = catalog.ViewOf(kind, row.Collection);
            view?.ObserveKey(collection.Shape.KeyType);
            if (formats.EntryOf(change.Grain.Kind, collection, change.Value!) is { } json)
            {
                row = row with { Json = Storable(json) };
                if (view is null) View.Validate(row.Json.Span);
                else view.Observe(row.Json.Span);
            }
            else kind.Note($"the values of {JsonSerializer.Serialize(collection.Name)} are NULL, because their protobuf type is not specified");

            batch.Insert(kind, row, problem: null);
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            batch.Insert(kind, row, e.Message);
        }
    }

    static ReadOnlyMemory<byte> Storable(ReadOnlyMemory<byte> json) =>
        Utf8.IsValid(json.Span) ? StorableText.OfJson(json) : throw new InvalidDataException("the value is not valid UTF-8");

    static bool IsUnreadable(Exception error) => error is InvalidDataException or InvalidProtocolBufferException or JsonException;
}
