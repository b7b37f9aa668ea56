// SPDX-License-Identifier: Apache-2.0
import { useMemo } from 'react';
import type { Condition } from '../collection/filter/filter';
import { valueAt, type PayloadField } from '../collection/fields';
import { payloadColumns, type Cells } from '../collection/points/columns';
import { Table, type Column } from '../ui/Table';
import type { QueryBody } from './query';
import { kindOf } from './query';
import type { Hit } from './runSearch';

interface Props {
  body: QueryBody;
  hits: readonly Hit[];
  columns: readonly string[];
  fields: readonly PayloadField[];
  selected: string;
  onOpen: (hit: Hit) => void;
  onFilter: (condition: Condition) => void;
}

type Row = Hit & Cells;

export function Hits({ body, hits, columns, fields, selected, onOpen, onFilter }: Props) {
  const rows = useMemo(() => hits.map((hit): Row => ({ ...hit, cells: Object.fromEntries(columns.map((name) => [name, valueAt(hit.payload, name)])) })), [hits, columns]);
  const hasScore = !['all', 'sample', 'order'].includes(kindOf(body));
  const tableColumns = useMemo((): Column<Row>[] => {
    const group: Column<Row> = { name: '\0group', title: body.group_by ?? '', width: '16%', render: ({ group: value }) => <b>{String(value)}</b> };
    const score: Column<Row> = { name: '\0score', title: 'Score', width: '76px', align: 'right', render: ({ score: value }) => <span title={String(value)}>{Number(value).toFixed(Math.abs(value) >= 100 ? 1 : 4)}</span> };
    return [
      { name: '\0place', title: '', width: '34px', align: 'right', render: ({ rank }) => <span className="soft">{rank}</span> },
      ...(body.group_by === undefined ? [] : [group]),
      ...(hasScore ? [score] : []),
      { name: '\0id', title: 'ID', width: hits.some(({ id }) => typeof id === 'string') ? '110px' : '84px', hide: 'narrow', render: ({ id }) => <span className="number" title={String(id)}>{String(id)}</span> },
      ...payloadColumns<Row>(columns.filter((name) => name !== body.group_by), fields, onFilter),
    ];
  }, [body.group_by, hasScore, hits, columns, fields, onFilter]);
  return <Table label="Results" columns={tableColumns} rows={rows} rowKey={({ rank }) => rank} onOpen={onOpen} selected={hits.find(({ id }) => String(id) === selected)?.rank} />;
}
