// SPDX-License-Identifier: Apache-2.0
import { useCallback, useEffect, useMemo, useRef, useState, type CSSProperties } from 'react';
import { useAccess } from '../../api/access';
import { parseJson } from '../../api/json';
import { prettyJson } from '../../api/pretty';
import { path } from '../../api/request';
import { useParam } from '../../app/route';
import { pluralize } from '../../ui/format';
import { Empty, Failed, Loading } from '../../ui/State';
import { Table, type Column } from '../../ui/Table';
import { Advice } from '../Advice';
import type { TabProps } from '../Collection';
import { defaultColumns, type PayloadField } from '../fields';
import { FilterBar } from '../filter/FilterBar';
import { addCondition, filterText, parseFilter, type Condition } from '../filter/filter';
import { vectorKinds } from '../info';
import { useFields } from '../useFields';
import { useMatchCount } from '../useMatchCount';
import { payloadColumns } from './columns';
import { ColumnsDialog } from './ColumnsDialog';
import { JsonDialog } from './JsonDialog';
import { examplePoint, pointsBody, parsePointId } from './point';
import { PointPanel } from './PointPanel';
import { usePages, type PointRow } from './usePages';
import './points.css';

const orderable = new Set(['integer', 'float', 'datetime']);

export default function Points({ collection, info, reload: reloadInfo }: TabProps) {
  const { fields, loading: isLoadingFields } = useFields(collection, info);
  const access = useAccess();
  const [filterParam, setFilterParam] = useParam('filter');
  const [order, setOrder] = useParam('sort');
  const [columnsParam, setColumns] = useParam('columns');
  const [pointParam, setPointParam] = useParam('point');
  const [from, setFrom] = useParam('from');
  const [dialog, setDialog] = useState<'columns' | 'add'>();
  const filter = useMemo(() => parseFilter(filterParam), [filterParam]);
  const kinds = useMemo(() => vectorKinds(info), [info]);
  const columns = useMemo(() => (columnsParam === '' ? defaultColumns(fields, 6) : columnsParam.split('\n')), [columnsParam, fields]);
  const openId = parsePointId(pointParam);
  const canWrite = access === 'manage' || access === 'collections';

  const pages = usePages(isLoadingFields ? undefined : { collection, filter, columns, order, from: order === '' ? parsePointId(from) : undefined });
  const matches = useMatchCount(collection, filter);
  const addToFilter = useCallback((condition: Condition) => setFilterParam(filterText(addCondition(filter ?? {}, condition))), [filter, setFilterParam]);
  const reload = () => {
    pages.reload();
    matches.reload();
    reloadInfo();
  };
  const pointsRequest = useCallback((text: string) => ({ method: 'PUT' as const, path: `${path('collections', collection, 'points')}?wait=true`, body: pointsBody(parseJson, text) }), [collection]);

  const tableColumns = useMemo((): Column<PointRow>[] => {
    const byName = new Map(fields.map((field) => [field.name, field]));
    return [
      { name: '\0id', title: 'ID', width: pages.rows.some(({ id }) => typeof id === 'string') ? '124px' : '84px', render: ({ id }) => <span className="number" title={String(id)}>{String(id)}</span> },
      ...payloadColumns<PointRow>(columns, fields, addToFilter).map((column) => sortedByServer(column, byName.get(column.name), order)),
    ];
  }, [columns, fields, order, addToFilter, pages.rows]);

  const addDialog = dialog === 'add' && (
    <JsonDialog
      title="Add points" label="Points" confirmLabel="Upsert" successMessage="Points upserted." route="PUT /collections/{collection_name}/points"
      text={prettyJson(examplePoint(kinds, Object.fromEntries(columns.slice(0, 3).map((name) => [name, fields.find((field) => field.name === name)?.examples[0] ?? 'text']))))}
      request={pointsRequest} onDone={reload} onClose={() => setDialog(undefined)}
    >
      <p className="soft small">Enter one point, a JSON array of points, or one point per line. A point with an existing ID is overwritten.</p>
    </JsonDialog>
  );

  if (info.points_count === 0 && pages.rows.length === 0 && !pages.error && !filter) {
    return (
      <Empty title="No points yet">
        <p>A point consists of an ID, vectors, and a JSON payload that searches can filter on.</p>
        {canWrite && <button type="button" className="button main" onClick={() => setDialog('add')}>Add the first point</button>}
        {addDialog}
      </Empty>
    );
  }
  return (
    <div className={`with-panel ${openId === undefined ? '' : 'is-open'}`}>
      <div className="stack points">
        <div className="toolbar">
          <FilterBar collection={collection} fields={fields} vectors={kinds.map(({ name }) => name)} filter={filter} onChange={(next) => setFilterParam(filterText(next))} />
          <div className="row">
            {filter && matches.count !== undefined && <span className="soft small number">{pluralize(matches.count, 'match', 'matches')}</span>}
            <GoToId onGo={(id) => { setPointParam(id); setFrom(id); }} />
            <button type="button" className="button small" onClick={() => setDialog('columns')}>Columns</button>
            {canWrite && <button type="button" className="button small" onClick={() => setDialog('add')}>Add points</button>}
          </div>
        </div>
        <Advice collection={collection} explain={matches.explain} fields={fields} onDone={reload} />
        {from !== '' && order === '' && (
          <p className="soft small">Showing points from ID {from}. <button type="button" className="button small" onClick={() => setFrom('')}>Back to the start</button></p>
        )}
        {pages.error && <Failed error={pages.error} retry={pages.retry} />}
        {pages.rows.length > 0 ? (
          <div className={pages.isStale ? 'is-stale' : ''}>
            <Table
              label="Points" columns={tableColumns} rows={pages.rows} rowKey={({ position }) => position} onOpen={({ id }) => setPointParam(String(id))}
              sort={order} onSort={setOrder} selected={pages.rows.find(({ id }) => String(id) === pointParam)?.position}
            />
            <LoadMore isDone={pages.isDone} onVisible={pages.loadMore} />
          </div>
        ) : pages.isStale ? <Loading rows={12} /> : !pages.error && (
          <Empty title="No points match">
            {filter && <button type="button" className="button" onClick={() => setFilterParam('')}>Show all points</button>}
          </Empty>
        )}
      </div>
      {openId !== undefined && <PointPanel key={pointParam} collection={collection} id={openId} onFilter={addToFilter} onClose={() => setPointParam('')} onChange={reload} />}
      {dialog === 'columns' && <ColumnsDialog fields={fields} selected={columns} onChange={(next) => setColumns(next.join('\n'))} onClose={() => setDialog(undefined)} />}
      {addDialog}
    </div>
  );
}

/** Makes a column sortable if its index supports `order_by`. The server sorts, so the table must keep the rows in response order. */
function sortedByServer(column: Column<PointRow>, field: PayloadField | undefined, order: string): Column<PointRow> {
  const sign = order.startsWith('-') ? -1 : 1;
  return { ...column, sortBy: orderable.has(field?.index ?? '') ? ({ position }) => sign * position : undefined };
}

/** The next page is loaded when the end of the table is within this distance below the viewport. */
const prefetchMarginPx = 1200;

/** The infinite-scroll sentinel below the table. It loads the next page when it approaches the viewport. */
function LoadMore({ isDone, onVisible }: { isDone: boolean; onVisible: () => void }) {
  const sentinel = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const end = sentinel.current;
    if (!end || isDone) return;
    let timer: number | undefined;
    // An observer entry can be stale if more rows have been rendered since, so measure the position again.
    const loadIfNear = () => {
      if (end.getBoundingClientRect().top <= window.innerHeight + prefetchMarginPx) onVisible();
    };
    const observer = new IntersectionObserver((entries) => {
      window.clearInterval(timer);
      // A busy browser delivers several entries at once, and only the last one is current.
      if (!entries.at(-1)?.isIntersecting) return;
      loadIfNear();
      // If the new rows do not fill the viewport, the sentinel stays visible and the observer does not fire again, so poll.
      timer = window.setInterval(loadIfNear, 250);
    }, { rootMargin: `${prefetchMarginPx}px` });
    observer.observe(end);
    return () => {
      window.clearInterval(timer);
      observer.disconnect();
    };
  }, [isDone, onVisible]);
  const style: CSSProperties = { minHeight: 24 };
  return <div ref={sentinel} style={style} className="soft small">{isDone ? '' : 'Loading more …'}</div>;
}

function GoToId({ onGo }: { onGo: (id: string) => void }) {
  const [text, setText] = useState('');
  return (
    <form onSubmit={(event) => { event.preventDefault(); if (parsePointId(text) !== undefined) onGo(text.trim()); }}>
      <input type="search" className="input id-box" placeholder="Go to ID  /" aria-label="Go to point ID" value={text} onChange={(event) => setText(event.target.value)} autoComplete="off" spellCheck={false} aria-invalid={text !== '' && parsePointId(text) === undefined} />
    </form>
  );
}
