// SPDX-License-Identifier: Apache-2.0
import { defineConfig } from 'vite';

// `npm run dev` serves the UI under /dashboard/, as the server does, and proxies all other requests to a running server.
const server = process.env.QDRANTD_URL ?? 'http://localhost:6333';

export default defineConfig(({ command }) => ({
  base: command === 'serve' ? '/dashboard/' : './',
  esbuild: { jsx: 'automatic' },
  build: { target: 'es2022', sourcemap: false, assetsInlineLimit: 0 },
  server: {
    proxy: { '^/(?!dashboard(/|$))': { target: server, changeOrigin: true } },
  },
}));
