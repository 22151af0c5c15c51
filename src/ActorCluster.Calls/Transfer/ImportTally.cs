using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Transfer;

/// <summary>Collects the verdicts of one pass over an import.</summary>
sealed class ImportTally(GrainImportOptions options)
{
    readonly List<GrainImportMessage> _problems = [], _warnings = [];
    long _created, _replaced, _skipped;

    public long Grains => _created + _replaced + _skipped;

    /// <summary>Gets whether the pass must end. A check continues after a problem, so that the user can fix several lines at once.</summary>
    public bool MustStop => _problems.Count >= (options.DryRun ? TransferLimits.Messages : 1);

    public bool IsProblem(ImportVerdict verdict) =>
        verdict.Status == ImportStatus.Rejected || (verdict.Status == ImportStatus.Exists && options.Existing == ExistingGrains.Fail);

    public void Add(long line, string identity, ImportVerdict verdict)
    {
        const string exists = "the grain already exists; set the option 'existing' to skip or replace";
        if (IsProblem(verdict)) AddProblem(line, identity, verdict.Status == ImportStatus.Exists ? exists : verdict.Message);
        else if (verdict.Status == ImportStatus.Exists) _skipped++;
        else
        {
            if (verdict.Status == ImportStatus.Created) _created++;
            else _replaced++;
            if (verdict.Message.Length > 0 && _warnings.Count < TransferLimits.Messages && !_warnings.Exists(known => known.Text == verdict.Message))
                _warnings.Add(new(line, identity, verdict.Message));
        }
    }

    public void AddProblem(long line, string? identity, string text)
    {
        if (_problems.Count < TransferLimits.Messages) _problems.Add(new(line, identity, TransferSizes.Shorten(text)));
    }

    /// <exception cref="GrainImportException">There was a problem.</exception>
    public GrainImportResult Complete() => _problems.Count == 0
        ? new GrainImportResult(_created, _replaced, _skipped, _warnings)
        : throw new GrainImportException([.. _problems.OrderBy(problem => problem.Line)], options.DryRun ? 0 : _created + _replaced);
}
