// SPDX-License-Identifier: Apache-2.0
import { createRoot } from 'react-dom/client';
import { Layout } from './app/Layout';
import { applyTheme } from './app/theme';
import './ui/tokens.css';
import './ui/base.css';
import './ui/ui.css';
import './app/layout.css';

applyTheme();
createRoot(document.getElementById('root') as HTMLElement).render(<Layout />);
